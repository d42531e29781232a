package io.daybook.ledger.transport;

import io.daybook.base.exec.ThreadCpuTime;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * A Netty event loop that does not let tasks starve I/O and timers. Netty's default loop keeps running tasks for up to
 * a second while new ones keep arriving.
 */
final class FairEventLoop extends SingleThreadIoEventLoop {
    /**
     * The number of rounds over the task queue between two polls for I/O, each of which costs a system call. Timers run
     * in every round.
     */
    private static final int ROUNDS = 4;

    private final ThreadCpuTime cpuTime = new ThreadCpuTime();
    private volatile Runnable onEnd = () -> {};

    private FairEventLoop(IoEventLoopGroup group, Executor executor, IoHandlerFactory io) {
        super(group, executor, io);
    }

    /** Sets a task that runs on this loop's thread when the loop terminates. */
    void onEnd(Runnable task) {
        onEnd = task;
    }

    ThreadCpuTime cpuTime() {
        return cpuTime;
    }

    @Override
    protected void run() {
        cpuTime.attach();
        try {
            super.run();
        } finally {
            onEnd.run();
        }
    }

    @Override
    protected boolean runAllTasks(long timeoutNanos) {
        return runScheduledAndExecutorTasks(ROUNDS);
    }

    /** A group of fair event loops, each on its own thread. */
    static final class Group extends MultiThreadIoEventLoopGroup {
        Group(int count, ThreadFactory threads, IoHandlerFactory io) {
            super(count, threads, io);
        }

        @Override
        protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... none) {
            return new FairEventLoop(this, executor, io);
        }
    }
}
