package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.StreamException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests the one message that is slow to provoke over HTTP, because a real commit waits for the cursor's holder before
 * it fails. {@link HttpStandardTest} covers the other messages.
 */
class ErrorAdviceTest {
    @Test
    void suggestsTakeOverWhenCursorIsHeld() {
        CompletableFuture<Void> commit = CompletableFuture.failedFuture(
                new StreamException.CursorFenced("cursor 'c' is held by a consumer; take the cursor over"));

        assertThatThrownBy(ErrorAdvice.forCommit(commit)::join)
                .cause()
                .isInstanceOf(StreamException.CursorFenced.class)
                .hasMessage(
                        "cursor 'c' is held by a consumer; stop that consumer, or send \"takeOver\":true to fence it");
    }
}
