/** The APIs that read partitions and move their start: Fetch, ListOffsets and DeleteRecords. */
@NullMarked
package io.daybook.proxy.kafka.fetch;

import org.jspecify.annotations.NullMarked;
