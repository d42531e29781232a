/** The brokers, the topics and their leaders, and the APIs that report them: Metadata and DescribeCluster. */
@NullMarked
package io.daybook.proxy.kafka.metadata;

import org.jspecify.annotations.NullMarked;
