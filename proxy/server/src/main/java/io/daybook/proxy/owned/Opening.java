package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Becomes the owner of streams, and waits for other owners where that is worth it. */
final class Opening {
    private static final Duration OWNER_PATIENCE = Duration.ofSeconds(5);
    // A killed process is missed after its session
    private static final Duration GONE_PATIENCE = Duration.ofSeconds(30);

    private Opening() {}

    /**
     * Waits for a program that writes directly, which may be done soon, and for the proxy at {@code gone}; others can be asked instead.
     *
     * @param self the address of this proxy, which may still have the stream under the name it had before
     */
    static CompletableFuture<StreamWriter> writer(LogStream stream, String gone, String self) {
        return stream.openWriter(WriterOptions.DEFAULT).exceptionallyCompose(failure -> {
            String owner = Futures.cause(failure) instanceof StreamException.Owned other
                    ? other.owner().address()
                    : "";
            if (owner.equals(gone) && !gone.isEmpty()) {
                return stream.openWriter(WriterOptions.waiting(GONE_PATIENCE));
            }
            return owner.isEmpty() || Redirects.isProxy(owner) && !owner.equals(self)
                    ? CompletableFuture.failedFuture(failure)
                    : stream.openWriter(WriterOptions.waiting(OWNER_PATIENCE));
        });
    }
}
