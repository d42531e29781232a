package io.daybook.proxy.memory;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A memory limit that all requests of a proxy share for one purpose. Each request holds a {@link Reservation}.
 *
 * <p>Waiting reservations are served in arrival order, and keep their place if they try again after a timeout. Brief
 * ones have their own queue, and the two queues take turns. A reservation that is larger than half of the capacity is
 * granted as soon as half of the capacity is free, so that a record of any size can be served. The budget can then
 * exceed its capacity until that reservation is released.
 *
 * <p>Heavy clients cannot keep light ones waiting: an {@linkplain Reservation#expedite expedited} reservation that
 * would have to wait uses a spare sixteenth instead, which is not part of the capacity.
 *
 * <p>Requests that wait would take all memory that becomes free. While any do, each kind of {@link Unqueued} request may therefore pass
 * them with up to a quarter of the capacity, or with one larger reservation. The budget can then exceed its capacity by half, and the others wait until
 * enough is released.
 *
 * <p>Memory is <i>scarce</i> while more than half of the capacity is in use. While memory is scarce, an attempt to
 * reserve more evicts the reservations whose clients have made no progress for {@link #STALL_TIMEOUT}. Otherwise, a
 * client may stall indefinitely.
 *
 * <p>Thread safety: thread-safe. The state is guarded by a lock, because the threads of all connections reserve memory
 * directly. Callbacks run outside the lock.
 */
public final class MemoryBudget {
    /** How long a client may hold scarce memory without sending or receiving anything. */
    public static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

    private static final long STALL_CHECK_NANOS = 1_000_000_000;
    private static final int SPARE_DIVISOR = 16;
    private static final int UNQUEUED_DIVISOR = 4;

    /** How long a request that retries counts as waiting after an attempt. */
    private static final Duration RETRY_WINDOW = Duration.ofSeconds(1);

    private static final Comparator<Reservation> ARRIVAL_ORDER =
            Comparator.comparingLong(reservation -> reservation.arrival);

    private final String name;

    private final Clock clock;
    private final AtomicLong rejections = new AtomicLong();
    private final AtomicLong evictions = new AtomicLong();

    private final Map<Reservation, Waiter> waiters = new TreeMap<>(ARRIVAL_ORDER);
    private final Map<Reservation, Waiter> briefWaiters = new TreeMap<>(ARRIVAL_ORDER);
    // The waiters that may also use the spare memory, in arrival order.
    private final Set<Reservation> lightWaiters = new LinkedHashSet<>();
    private long lastArrival;
    private boolean briefWaitersTurn = true;
    // The reservations that are waiting for their client, ordered by the time of their last progress.
    private final Map<Reservation, Transfer> transfers = new LinkedHashMap<>();
    private long used;
    private long capacity;
    private long spareUsed;
    // The parts of used that the kinds of unqueued requests hold.
    private final Map<Unqueued, Long> unqueuedUsed = new EnumMap<>(Unqueued.class);
    private @Nullable Deadline retriesEnd;
    private final RecentDemand demand;

    /** What a request that stays out of the queue does if it gets no memory. */
    public enum Unqueued {
        FAILS,
        RETRIES
    }

    private record Waiter(long bytes, Promise<Boolean> granted) {}

    private record Transfer(long progressNanos, Runnable evict) {}

    /**
     * @param name the purpose of the memory, as shown in metrics and messages
     */
    public MemoryBudget(String name, long capacity, Clock clock) {
        this.name = name;
        this.capacity = capacity;
        this.clock = clock;
        this.demand = new RecentDemand(clock);
    }

    /** Returns an empty reservation, which the caller must close. */
    public Reservation newReservation() {
        return new Reservation();
    }

    /** Returns what each client has recently asked of this budget, as far as the callers count it. */
    public RecentDemand demand() {
        return demand;
    }

    public Clock clock() {
        return clock;
    }

    public synchronized long capacity() {
        return capacity;
    }

    /** Lowers the capacity by {@code bytes}, or raises it again if that is negative. Reservations keep what they have. */
    void lend(long bytes) {
        synchronized (this) {
            capacity -= bytes;
        }
        grantWaiters();
    }

    public synchronized long used() {
        return used + spareUsed;
    }

    /** Returns whether more than half of the capacity is in use. */
    public synchronized boolean isScarce() {
        return used > capacity / 2;
    }

    /** Returns the number of reservations that wait for memory. */
    public synchronized int waiting() {
        return waiters.size() + briefWaiters.size();
    }

    void register(Metrics metrics) {
        metrics.gauge("daybook.proxy.memory.limit.bytes", this::capacity, "budget", name);
        metrics.gauge("daybook.proxy.memory.used.bytes", this::used, "budget", name);
        metrics.gauge("daybook.proxy.memory.waiting", this::waiting, "budget", name);
        metrics.counter("daybook.proxy.memory.rejections", rejections::get, "budget", name);
        metrics.counter("daybook.proxy.memory.evictions", evictions::get, "budget", name);
    }

    /** The caller must hold the budget's lock. */
    private boolean fits(Reservation reservation, long bytes) {
        return used - (reservation.inSpare ? 0 : reservation.held) + Math.min(bytes, capacity / 2) <= capacity;
    }

    private void grantWaiters() {
        List<Waiter> granted;
        synchronized (this) {
            if (waiting() == 0) {
                return;
            }
            granted = new ArrayList<>();
            grantSpare(granted);
            while (waiting() > 0) {
                boolean brief = waiters.isEmpty() || (briefWaitersTurn && !briefWaiters.isEmpty());
                Iterator<Map.Entry<Reservation, Waiter>> queue =
                        (brief ? briefWaiters : waiters).entrySet().iterator();
                Map.Entry<Reservation, Waiter> first = queue.next();
                if (!fits(first.getKey(), first.getValue().bytes())) {
                    break;
                }
                Reservation served = first.getKey();
                served.hold(first.getValue().bytes());
                granted.add(first.getValue());
                queue.remove();
                lightWaiters.remove(served);
                served.arrival = 0;
                briefWaitersTurn = !brief;
            }
        }
        granted.forEach(waiter -> waiter.granted().complete(true));
    }

    /** The caller must hold the budget's lock. */
    private void grantSpare(List<Waiter> granted) {
        Iterator<Reservation> oldestFirst = lightWaiters.iterator();
        while (oldestFirst.hasNext()) {
            Reservation reservation = oldestFirst.next();
            Waiter waiter = waiters.get(reservation);
            if (waiter != null && !reservation.fitsInSpare(waiter.bytes())) {
                return;
            }
            oldestFirst.remove();
            if (waiter != null) {
                waiters.remove(reservation);
                reservation.hold(waiter.bytes(), true);
                reservation.arrival = 0;
                granted.add(waiter);
            }
        }
    }

    private void evictStalled() {
        List<Transfer> stalled = new ArrayList<>();
        synchronized (this) {
            long now = clock.nanos();
            Iterator<Transfer> oldestFirst = transfers.values().iterator();
            while (oldestFirst.hasNext()) {
                Transfer transfer = oldestFirst.next();
                if (now - transfer.progressNanos() < STALL_TIMEOUT.toNanos()) {
                    break;
                }
                stalled.add(transfer);
                oldestFirst.remove();
            }
        }
        evictions.addAndGet(stalled.size());
        stalled.forEach(transfer -> transfer.evict().run());
    }

    /** The part of a budget that one request holds. Once closed, a reservation stays empty. Thread-safe. */
    public final class Reservation implements AutoCloseable {
        private long held;

        // The place in the queue, or 0. It outlasts a timeout: if everyone had to queue again, some would never be
        // served.
        private long arrival;

        private boolean closed;

        private boolean expedited;
        private boolean inSpare;
        private @Nullable Unqueued unqueued;

        private Reservation() {}

        /** Returns whether this reservation belongs to a light client. */
        public boolean isExpedited() {
            synchronized (MemoryBudget.this) {
                return expedited;
            }
        }

        /** Sets whether this reservation belongs to a light client, and may therefore use the spare memory. */
        public void expedite(boolean light) {
            synchronized (MemoryBudget.this) {
                expedited = light;
            }
        }

        public MemoryBudget budget() {
            return MemoryBudget.this;
        }

        public long bytes() {
            synchronized (MemoryBudget.this) {
                return held;
            }
        }

        /** Changes the size to {@code bytes} if that needs no waiting. Shrinking always succeeds. */
        public boolean tryResize(long bytes) {
            return tryResize(bytes, false);
        }

        /** Changes the size as {@link #tryResize} does, for a caller that fails or retries instead of waiting in the queue. */
        public boolean tryResizeUnqueued(long bytes, Unqueued kind) {
            synchronized (MemoryBudget.this) {
                if (unqueued == null) {
                    unqueued = kind;
                    unqueuedUsed.merge(kind, inSpare ? 0 : held, Long::sum);
                }
            }
            boolean granted = tryResize(bytes, false);
            if (!granted && kind == Unqueued.RETRIES) {
                synchronized (MemoryBudget.this) {
                    retriesEnd = Deadline.after(clock, RETRY_WINDOW);
                    // Partly received requests must not keep each other out of the share.
                    unqueuedUsed.merge(kind, inSpare ? 0 : -held, Long::sum);
                    unqueued = null;
                }
            }
            return granted;
        }

        /** Changes the size to {@code bytes} unless that would make memory scarce. Use this for optional work. */
        public boolean tryResizeIfPlentiful(long bytes) {
            return tryResize(bytes, true);
        }

        private boolean tryResize(long bytes, boolean onlyIfPlentiful) {
            boolean grows;
            boolean scarce;
            boolean granted;
            boolean freed;
            synchronized (MemoryBudget.this) {
                grows = bytes > held;
                freed = !grows;
                scarce = used - (inSpare ? 0 : held) + bytes > capacity / 2;
                granted = !closed && (!grows || (onlyIfPlentiful ? waiting() == 0 && !scarce : mayGrowTo(bytes)));
                if (granted) {
                    hold(bytes, inSpare && !grows);
                    arrival = grows ? 0 : arrival;
                } else if (!closed && !onlyIfPlentiful && fitsInSpare(bytes)) {
                    hold(bytes, true);
                    arrival = 0;
                    granted = true;
                    // The reservation may have left the capacity.
                    freed = true;
                }
            }
            if (freed) {
                grantWaiters();
            }
            if (grows && scarce) {
                evictStalled();
            }
            return granted;
        }

        /**
         * Changes the size to {@code bytes} even if that exceeds the budget. Use this for memory that is already
         * allocated.
         */
        public void resize(long bytes) {
            synchronized (MemoryBudget.this) {
                hold(closed ? 0 : bytes);
            }
            grantWaiters();
        }

        /** Adds the memory of {@code granted} to this reservation, and closes {@code granted}. */
        public void absorb(Reservation granted) {
            synchronized (MemoryBudget.this) {
                hold(closed ? 0 : held + granted.held, granted.inSpare);
                granted.hold(0);
            }
            granted.close();
        }

        /**
         * Changes the size to {@code bytes}, waiting if necessary. A reservation gives up its current memory while it
         * waits, so that waiters cannot deadlock.
         *
         * @return a future of true if the memory was granted, or of false if {@code maxWait} passed or the reservation
         *     was released first. Unless it is already complete, it completes on {@code loop}.
         */
        public CompletableFuture<Boolean> reserve(long bytes, Duration maxWait, Loop loop) {
            return reserve(bytes, maxWait, loop, waiters);
        }

        /**
         * Changes the size as {@link #reserve(long, Duration, Loop)} does, but does not wait behind all other
         * reservations. The caller must release the memory soon if others are waiting.
         */
        public CompletableFuture<Boolean> reserveBriefly(long bytes, Duration maxWait, Loop loop) {
            return reserve(bytes, maxWait, loop, briefWaiters);
        }

        private CompletableFuture<Boolean> reserve(
                long bytes, Duration maxWait, Loop loop, Map<Reservation, Waiter> queue) {
            if (tryResize(bytes)) {
                return CompletableFuture.completedFuture(true);
            }
            release();
            Waiter waiter = new Waiter(bytes, loop.promise());
            synchronized (MemoryBudget.this) {
                if (closed) {
                    return CompletableFuture.completedFuture(false);
                }
                arrival = arrival == 0 ? ++lastArrival : arrival;
                queue.put(this, waiter);
                if (expedited && bytes <= RecentDemand.LIGHT_BYTES_MAX) {
                    lightWaiters.add(this);
                }
            }
            grantWaiters();
            checkLater(waiter, Deadline.after(loop.clock(), maxWait), loop);
            return waiter.granted();
        }

        private void checkLater(Waiter waiter, Deadline deadline, Loop loop) {
            long nanos = Math.max(0, Math.min(STALL_CHECK_NANOS, deadline.remainingNanos(loop.clock())));
            loop.schedule(nanos, () -> {
                if (waiter.granted().isDone()) {
                    return;
                }
                evictStalled();
                if (deadline.remainingNanos(loop.clock()) > 0) {
                    checkLater(waiter, deadline, loop);
                } else if (leaveQueue(waiter)) {
                    grantWaiters();
                    waiter.granted().complete(false);
                }
            });
        }

        private boolean leaveQueue(Waiter waiter) {
            synchronized (MemoryBudget.this) {
                boolean left = waiters.remove(this, waiter) || briefWaiters.remove(this, waiter);
                if (left) {
                    lightWaiters.remove(this);
                }
                return left;
            }
        }

        /**
         * Counts a rejection for lack of memory in this budget, and returns the exception with which to fail the
         * request.
         */
        public StreamException rejection() {
            rejections.incrementAndGet();
            return new StreamException.Throttled(
                    "the proxy is overloaded: its memory for %s is exhausted; retry later or at another proxy"
                            .formatted(name));
        }

        /**
         * Marks this reservation as waiting for the client to send or receive data, which makes it subject to eviction.
         * Call this again whenever the client makes progress.
         *
         * @param evict disconnects the client, which must result in {@link #close}; may be called on any thread
         */
        public void awaitClient(Runnable evict) {
            synchronized (MemoryBudget.this) {
                transfers.remove(this);
                if (held > 0) {
                    transfers.put(this, new Transfer(clock.nanos(), evict));
                }
            }
        }

        /** Marks this reservation as no longer waiting for the client, so that it cannot be evicted. */
        public void clientDone() {
            synchronized (MemoryBudget.this) {
                transfers.remove(this);
            }
        }

        /** Returns the memory to the budget, and cancels any wait for memory. The reservation can be used again. */
        public void release() {
            Waiter waiter;
            synchronized (MemoryBudget.this) {
                hold(0);
                transfers.remove(this);
                lightWaiters.remove(this);
                waiter = (briefWaiters.containsKey(this) ? briefWaiters : waiters).remove(this);
            }
            if (waiter != null) {
                waiter.granted().complete(false);
            }
            grantWaiters();
        }

        @Override
        public void close() {
            synchronized (MemoryBudget.this) {
                closed = true;
            }
            release();
        }

        /** The caller must hold the budget's lock. */
        private boolean mayGrowTo(long bytes) {
            if (waiting() == 0 && fits(this, bytes)) {
                return true;
            }
            boolean othersWait =
                    waiting() > 0 || (unqueued == Unqueued.FAILS && retriesEnd != null && !retriesEnd.expired(clock));
            if (unqueued == null || !othersWait) {
                return false;
            }
            long share = capacity / UNQUEUED_DIVISOR;
            long own = inSpare ? 0 : held;
            return unqueuedUsed.getOrDefault(unqueued, 0L) - own + Math.min(bytes, share) <= share
                    && used - own + Math.min(bytes, capacity / 2) <= capacity + capacity / 2;
        }

        /** The caller must hold the budget's lock. */
        private boolean fitsInSpare(long bytes) {
            return expedited
                    && bytes <= RecentDemand.LIGHT_BYTES_MAX
                    && spareUsed - (inSpare ? held : 0) < capacity / SPARE_DIVISOR;
        }

        /** The caller must hold the budget's lock. */
        private void hold(long bytes) {
            hold(bytes, inSpare && bytes <= RecentDemand.LIGHT_BYTES_MAX);
        }

        private void hold(long bytes, boolean spare) {
            long growth = (spare ? 0 : bytes) - (inSpare ? 0 : held);
            used += growth;
            if (unqueued != null) {
                unqueuedUsed.merge(unqueued, growth, Long::sum);
            }
            spareUsed += (spare ? bytes : 0) - (inSpare ? held : 0);
            held = bytes;
            inSpare = spare && bytes > 0;
        }
    }
}
