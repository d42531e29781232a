/** What proxies and their clients say to each other: {@code daybook.proto}, and what its messages mean in {@code io.daybook.stream}. */
@NullMarked
package io.daybook.proxy.wire;

import org.jspecify.annotations.NullMarked;
