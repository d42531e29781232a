package io.daybook.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PageQueueTest {
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop thread = group.next();
    private final PageQueue queue = new PageQueue(1);
    private final List<String> steps = new ArrayList<>();

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void runsOtherTasksBetweenLargePages() {
        onThread(() -> CompletableFuture.allOf(
                encode("a").thenRunAsync(() -> steps.add("request"), thread), encode("b"), encode("c")));

        assertThat(steps).containsExactly("a", "request", "b", "c");
    }

    @Test
    void alternatesBetweenLightAndHeavyClients() {
        Supplier<CompletableFuture<Void>> light =
                () -> queue.awaitTurn(PageQueue.LARGE_PAGE_BYTES, true, thread).thenRun(() -> steps.add("light"));

        onThread(() -> CompletableFuture.allOf(encode("a"), encode("b"), encode("c"), light.get(), light.get()));

        assertThat(steps).containsExactly("a", "light", "b", "light", "c");
    }

    @Test
    void doesNotQueueASmallPage() {
        assertThat(queue.awaitTurn(PageQueue.LARGE_PAGE_BYTES - 1, false, thread))
                .isCompleted();
    }

    @Test
    void continuesAfterACancelledPageAndAfterItWasEmpty() {
        onThread(() -> {
            queue.awaitTurn(PageQueue.LARGE_PAGE_BYTES, false, thread).cancel(false);
            return encode("a");
        });
        thread.schedule(() -> {}, 0, TimeUnit.NANOSECONDS).syncUninterruptibly();
        onThread(() -> encode("b"));

        assertThat(steps).containsExactly("a", "b");
    }

    @Test
    void passesOnTheTurnOfAThreadThatHasStopped() {
        DefaultEventExecutor stopped = new DefaultEventExecutor();
        stopped.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();

        assertThat(queue.awaitTurn(PageQueue.LARGE_PAGE_BYTES, false, stopped)).isCompletedExceptionally();
        onThread(() -> encode("a"));

        assertThat(steps).containsExactly("a");
    }

    private CompletableFuture<Void> encode(String page) {
        return queue.awaitTurn(PageQueue.LARGE_PAGE_BYTES, false, thread).thenRunAsync(() -> steps.add(page), thread);
    }

    private void onThread(Supplier<CompletableFuture<Void>> action) {
        CompletableFuture.supplyAsync(action, thread).join().join();
    }
}
