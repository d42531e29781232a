/**
 * What a proxy does with streams, without a wire: {@link io.daybook.proxy.owned.OwnedStreams} appends for whoever asks. Runs in the simulator, too.
 */
@NullMarked
package io.daybook.proxy.owned;

import org.jspecify.annotations.NullMarked;
