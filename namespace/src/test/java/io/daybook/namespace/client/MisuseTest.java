package io.daybook.namespace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Probe;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.ledger.transport.Buffers;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Misuses every public method of the client. Each argument is in turn null, huge, negative, or a collection with a null
 * element. Each method is also called on a closed handle, on an interrupted thread and on a client thread, and its
 * future is cancelled. After each call, an unrelated writer and reader on the same loop must still work, and every
 * returned future must complete.
 *
 * <p>The methods are found by reflection, so new ones are covered automatically. A new argument type needs a line in
 * {@link #validValue}.
 */
class MisuseTest {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
    private static final String TOO_LONG = "x".repeat(100_000);

    private static EmbeddedBookies cluster;
    private static NettyLoops threads;
    private static Loop loop;
    private static ThreadLoop foreignLoop;
    private static NettyTransport transport;
    private static MetaStore store;
    private static Cluster connection;
    private static LedgerClient ledgers;
    private static Namespace namespace;
    private static StreamWriter bystanderWriter;
    private static StreamReader bystanderReader;
    private static LedgerWriter bystanderLedger;
    private static int streamCount;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        threads = NettyLoops.start("misused", 1, SystemClock.INSTANCE);
        loop = threads.loops().all().get(0);
        foreignLoop = ThreadLoop.start("foreign", SystemClock.INSTANCE);
        transport = NettyTransport.open(threads, DataSize.mebibytes(5));
        store = await(ZooKeeperMetaStore.open(cluster.uri(), Duration.ofSeconds(10), loop));
        connection = await(Cluster.open(cluster.uri(), ClientConfig.DEFAULT));
        ledgers = openLedgers();
        namespace = openNamespace(NamespaceConfig.DEFAULT);
        await(namespace.create("innocent", StreamConfig.DEFAULT));
        bystanderWriter = await(namespace.openWriter("innocent"));
        bystanderReader = await(namespace.openReader("innocent", StartPosition.head()));
        bystanderLedger = await(ledgers.create(LedgerOptions.DEFAULT));
    }

    @AfterAll
    static void stop() {
        namespace.close();
        ledgers.close();
        transport.close();
        store.close();
        connection.close();
        threads.close();
        foreignLoop.close();
        cluster.close();
    }

    private static LedgerClient openLedgers() {
        return await(LedgerClients.open(
                ClientConfig.DEFAULT, cluster.uri(), store, transport, threads.loops(), new SecureEntropy()));
    }

    private static Namespace openNamespace(NamespaceConfig config) {
        return await(
                Namespaces.open(config, store, ledgers, threads.loops(), new SecureEntropy(), SystemClock.INSTANCE));
    }

    // ---- the handles under test

    /** A handle that the test may break, with the resources to close afterwards. */
    private record Subject(Object handle, List<Runnable> closing) {
        void close() {
            closing.forEach(Runnable::run);
        }
    }

    /** The factory of each type of handle. Every method is tested on a new handle. */
    private static final Map<Class<?>, Supplier<Subject>> HANDLES = new LinkedHashMap<>();

    static {
        HANDLES.put(LedgerClient.class, () -> {
            LedgerClient client = openLedgers();
            return new Subject(client, List.of(client::close));
        });
        HANDLES.put(LedgerWriter.class, () -> {
            LedgerWriter writer = await(ledgers.create(LedgerOptions.DEFAULT));
            return new Subject(writer, List.of(writer::abandon));
        });
        HANDLES.put(LedgerReader.class, () -> {
            LedgerReader reader = await(ledgers.open(newLedger(), OpenOptions.DEFAULT));
            return new Subject(reader, List.of(reader::close));
        });
        HANDLES.put(Namespace.class, () -> {
            Namespace other = openNamespace(NamespaceConfig.DEFAULT);
            return new Subject(other, List.of(other::close));
        });
        HANDLES.put(LogStream.class, () -> {
            Namespace other = openNamespace(NamespaceConfig.DEFAULT);
            return new Subject(await(other.open(newStream())), List.of(other::close));
        });
        HANDLES.put(StreamWriter.class, () -> {
            StreamWriter writer = await(namespace.openWriter(newStream()));
            return new Subject(writer, List.of(writer::abort));
        });
        HANDLES.put(StreamReader.class, () -> {
            StreamReader reader = await(namespace.openReader(newStream(), StartPosition.head()));
            return new Subject(reader, List.of(reader::close));
        });
        HANDLES.put(Namespaces.class, () -> new Subject(Namespaces.class, List.of()));
        HANDLES.put(LedgerClients.class, () -> new Subject(LedgerClients.class, List.of()));
    }

    private static String newStream() {
        String name = "stream-" + streamCount++;
        await(namespace.create(name, StreamConfig.DEFAULT));
        return name;
    }

    private static LedgerId newLedger() {
        LedgerWriter writer = await(ledgers.create(LedgerOptions.DEFAULT));
        await(writer.append(payload()));
        await(writer.close());
        return writer.ledger();
    }

    private static ByteBuf payload() {
        return Unpooled.copiedBuffer(new byte[10]);
    }

    // ---- arguments

    /** Returns a valid argument of the given type. */
    private static Object validValue(Type type, Method method) {
        if (type == String.class) {
            return method.getDeclaringClass() == Namespace.class
                    ? newStream()
                    : cluster.uri().toString();
        }
        Map<Type, Supplier<Object>> values = Map.ofEntries(
                Map.entry(long.class, () -> 0L),
                Map.entry(Long.class, () -> 0L),
                Map.entry(int.class, () -> 1),
                Map.entry(OptionalLong.class, OptionalLong::empty),
                Map.entry(Duration.class, () -> Duration.ofMillis(1)),
                Map.entry(ByteBuf.class, MisuseTest::payload),
                Map.entry(byte[].class, () -> new byte[10]),
                Map.entry(ByteBuffer.class, () -> ByteBuffer.allocate(10)),
                Map.entry(Runnable.class, () -> (Runnable) () -> {}),
                Map.entry(LedgerId.class, MisuseTest::newLedger),
                Map.entry(StreamId.class, () -> bystanderReader.stream()),
                Map.entry(LedgerOptions.class, () -> LedgerOptions.DEFAULT),
                Map.entry(Replication.class, () -> Replication.DEFAULT),
                Map.entry(OpenOptions.class, () -> OpenOptions.DEFAULT),
                Map.entry(StreamConfig.class, () -> StreamConfig.DEFAULT),
                Map.entry(WriterOptions.class, () -> WriterOptions.DEFAULT),
                Map.entry(LeaderOptions.class, () -> LeaderOptions.ELECTION),
                Map.entry(boolean.class, () -> false),
                Map.entry(WriterClaim.class, () -> WriterClaim.NEW),
                Map.entry(
                        WriterCommand.class, () -> WriterCommand.of(WriterCommand.Kind.BARRIER, AppendOptions.DEFAULT)),
                Map.entry(
                        StartPosition.class,
                        () -> StartPosition.token(new PositionToken(bystanderReader.stream(), 0, 0, 0))),
                Map.entry(LogRecord.class, () -> LogRecord.of("a record")),
                Map.entry(AppendOptions.class, () -> AppendOptions.DEFAULT),
                Map.entry(AppendAttempt.class, () -> new AppendAttempt(bystanderReader.stream(), 0, 0, 1)),
                Map.entry(ReaderOptions.class, () -> ReaderOptions.DEFAULT),
                Map.entry(CursorOptions.class, () -> CursorOptions.DEFAULT),
                Map.entry(ConsumerOptions.class, () -> ConsumerOptions.DEFAULT),
                Map.entry(NamespaceConfig.class, () -> NamespaceConfig.DEFAULT),
                Map.entry(ClientConfig.class, () -> ClientConfig.DEFAULT),
                Map.entry(Cluster.class, () -> connection),
                Map.entry(MetaStore.class, () -> store),
                Map.entry(LedgerClient.class, () -> ledgers),
                Map.entry(Loops.class, threads::loops),
                Map.entry(Entropy.class, SecureEntropy::new),
                Map.entry(Clock.class, () -> SystemClock.INSTANCE),
                Map.entry(Probe.class, () -> Probe.NONE),
                Map.entry(ByteBufAllocator.class, () -> Buffers.POOL),
                Map.entry(io.daybook.base.seam.Transport.class, () -> transport),
                Map.entry(io.daybook.ledger.metadata.MetadataUri.class, cluster::uri));
        if (type instanceof ParameterizedType list && list.getRawType() == List.class) {
            return List.of(validValue(list.getActualTypeArguments()[0], method));
        }
        if (type instanceof ParameterizedType map && map.getRawType() == Map.class) {
            return Map.of();
        }
        if (type instanceof ParameterizedType change && change.getRawType() == UnaryOperator.class) {
            return UnaryOperator.identity();
        }
        if (type instanceof ParameterizedType check && check.getRawType() == Consumer.class) {
            return (Consumer<Object>) any -> {};
        }
        Supplier<Object> value = values.get(type);
        assertThat(value).as("a sane value of " + type + " for " + method).isNotNull();
        return value.get();
    }

    /** Returns invalid values that a caller might pass instead of the valid value {@code valid}. */
    private static List<Object> invalidValues(Type type, Object valid, int depth) {
        if (type == long.class) {
            return List.of(Long.MIN_VALUE, -1L, Long.MAX_VALUE);
        }
        if (type == int.class) {
            return List.of(Integer.MIN_VALUE, -1, 0, Integer.MAX_VALUE);
        }
        if (type == double.class) {
            return List.of(Double.NaN, -1.0, Double.POSITIVE_INFINITY);
        }
        if (type == boolean.class) {
            return List.of(true, false);
        }
        List<Object> all = new ArrayList<>();
        all.add(null);
        if (type == String.class) {
            all.addAll(List.of("", "\0", "/", "\uD800", TOO_LONG));
        } else if (type == Duration.class) {
            all.addAll(List.of(
                    Duration.ofSeconds(Long.MIN_VALUE), Duration.ofSeconds(Long.MAX_VALUE), Duration.ofNanos(-1)));
        } else if (type == ByteBuf.class) {
            ByteBuf released = payload();
            released.release();
            all.addAll(List.of(released, Unpooled.buffer(6 << 20).writeZero(6 << 20)));
        } else if (type == Runnable.class) {
            all.add((Runnable) () -> {
                throw new StackOverflowError("of a listener");
            });
        } else if (type == Loop.class) {
            all.add(foreignLoop);
        } else if (type instanceof ParameterizedType generic && generic.getRawType() == List.class) {
            all.addAll(List.of(
                    List.of(),
                    Collections.singletonList(null),
                    Arrays.asList(((List<?>) valid).stream().findFirst().orElse(null), null)));
        } else if (type instanceof ParameterizedType generic && generic.getRawType() == Map.class) {
            all.add(Collections.singletonMap("key", null));
            all.add(Collections.singletonMap(null, new byte[1]));
        } else if (type instanceof Class<?> record && record.isRecord() && valid != null && depth < 3) {
            all.addAll(withInvalidComponent(record, valid, depth));
        }
        return all;
    }

    /**
     * Returns copies of the record {@code valid} with one invalid component, as far as the constructor accepts them.
     */
    private static List<Object> withInvalidComponent(Class<?> record, Object valid, int depth) {
        RecordComponent[] parts = record.getRecordComponents();
        List<Object> all = new ArrayList<>();
        try {
            Class<?>[] types = Stream.of(parts).map(RecordComponent::getType).toArray(Class<?>[]::new);
            Constructor<?> constructor = record.getDeclaredConstructor(types);
            Object[] values = new Object[parts.length];
            for (int i = 0; i < parts.length; i++) {
                values[i] = parts[i].getAccessor().invoke(valid);
            }
            for (int i = 0; i < parts.length; i++) {
                for (Object mistake : invalidValues(parts[i].getGenericType(), values[i], depth + 1)) {
                    Object[] with = values.clone();
                    with[i] = mistake;
                    try {
                        all.add(constructor.newInstance(with));
                    } catch (InvocationTargetException refused) {
                        assertThat(refused.getCause()).isInstanceOf(RuntimeException.class);
                    }
                }
            }
        } catch (ReflectiveOperationException unexpected) {
            throw new AssertionError(unexpected);
        }
        return all;
    }

    // ---- the calls

    @TestFactory
    @Tag("extended")
    Stream<DynamicTest> everyPublicMethodMayBeMisused() {
        return HANDLES.keySet().stream()
                .flatMap(type -> Stream.of(type.getDeclaredMethods())
                        .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
                        .filter(method -> !takesInternals(method))
                        .sorted(Comparator.comparing(Method::toString))
                        .map(method -> DynamicTest.dynamicTest(name(method), () -> misuse(type, method))));
    }

    /** Returns whether the method takes internal components, for whose correctness the caller is responsible. */
    private static boolean takesInternals(Method method) {
        return Stream.of(method.getParameterTypes())
                .anyMatch(type -> type == RecoveryLimits.class || type == LedgerMetadata.class);
    }

    private static String name(Method method) {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName()
                + Stream.of(method.getParameterTypes())
                        .map(Class::getSimpleName)
                        .toList();
    }

    private void misuse(Class<?> type, Method method) throws Exception {
        Subject subject = HANDLES.get(type).get();
        List<Call> calls = new ArrayList<>();
        try {
            Type[] types = method.getGenericParameterTypes();
            Object[] args =
                    Stream.of(types).map(each -> validValue(each, method)).toArray();
            for (int i = 0; i < types.length; i++) {
                for (Object mistake : invalidValues(types[i], args[i], 0)) {
                    Object[] with = Stream.of(types)
                            .map(each -> each == ByteBuf.class ? payload() : null)
                            .toArray();
                    for (int k = 0; k < types.length; k++) {
                        with[k] = k == i ? mistake : with[k] != null ? with[k] : args[k];
                    }
                    calls.add(call(subject, method, with));
                    assertBystandersWork(calls);
                }
            }

            Object[] right = validValue(method);
            Thread.currentThread().interrupt();
            calls.add(call(subject, method, right));
            assertThat(Thread.interrupted()).isTrue();
            assertBystandersWork(calls);

            calls.add(call(subject, method, validValue(method)));
            if (calls.getLast().result instanceof CompletableFuture<?> future) {
                future.cancel(true);
            }
            assertBystandersWork(calls);

            Object[] onTheLoop = validValue(method);
            calls.add(
                    await(CompletableFuture.supplyAsync(() -> blockOnResult(call(subject, method, onTheLoop)), loop)));
            assertBystandersWork(calls);
        } finally {
            subject.close();
        }
        calls.add(call(subject, method, validValue(method)));
        assertBystandersWork(calls);
        calls.forEach(Call::assertCompleted);
        assertBystandersWork(calls);
    }

    /** Blocks on the result of the call, as a carelessly written callback would. */
    private static Call blockOnResult(Call call) {
        if (call.result instanceof CompletableFuture<?> future) {
            try {
                future.join();
            } catch (IllegalStateException | CompletionException refused) {
                return call;
            }
        }
        return call;
    }

    private static Object[] validValue(Method method) {
        return Stream.of(method.getGenericParameterTypes())
                .map(each -> validValue(each, method))
                .toArray();
    }

    /** One call and its result, which is a value or an exception. */
    private record Call(String description, Object result) {
        /** Asserts that a returned future has completed, now that the handle is closed. */
        void assertCompleted() {
            if (result instanceof CompletableFuture<?> future) {
                try {
                    useAndClose(future.get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
                } catch (CancellationException asTold) {
                    return;
                } catch (ExecutionException failed) {
                    allowed(Futures.cause(failed));
                } catch (AssertionError unusable) {
                    throw new AssertionError("the result of " + description + " is unusable", unusable);
                } catch (TimeoutException never) {
                    throw new AssertionError(description + " was never answered");
                } catch (InterruptedException unexpected) {
                    throw new AssertionError(unexpected);
                }
            } else if (result instanceof Throwable thrown) {
                allowed(thrown);
            }
        }

        private void allowed(Throwable failure) {
            if (!(failure instanceof RuntimeException)
                    || failure instanceof BrokenInvariantException
                    || failure instanceof RejectedExecutionException) {
                throw new AssertionError(description + " ended with " + failure, failure);
            }
        }
    }

    private static Call call(Subject subject, Method method, Object[] args) {
        String description =
                name(method) + " with " + Stream.of(args).map(MisuseTest::text).toList();
        try {
            return new Call(description, method.invoke(subject.handle, args));
        } catch (InvocationTargetException thrown) {
            return new Call(description, thrown.getCause());
        } catch (IllegalAccessException | IllegalArgumentException unexpected) {
            throw new AssertionError(description, unexpected);
        }
    }

    private static String text(Object argument) {
        String text = String.valueOf(argument);
        return text.length() <= 300 ? text : text.substring(0, 300) + "…";
    }

    /** Uses the result of a call, however odd its arguments were, and closes it. */
    private static void useAndClose(Object result) {
        if (result instanceof Namespace odd) {
            awaitCompletion(odd.openWriter(newStream(), WriterOptions.takingOver())
                    .thenCompose(writer -> writer.append(LogRecord.of("odd"))));
            awaitCompletion(odd.openReader(newStream(), StartPosition.head())
                    .thenCompose(reader -> reader.next(1, 1, Duration.ofMillis(1))));
        } else if (result instanceof LedgerClient odd) {
            awaitCompletion(odd.create(LedgerOptions.DEFAULT).thenCompose(writer -> writer.append(payload())));
            awaitCompletion(odd.open(newLedger(), OpenOptions.DEFAULT).thenCompose(LedgerReader::readLastAddConfirmed));
        }
        if (result instanceof StreamWriter writer) {
            writer.abort();
        } else if (result instanceof LedgerWriter writer) {
            writer.abandon();
        } else if (result instanceof AutoCloseable open) {
            try {
                open.close();
            } catch (Exception unexpected) {
                throw new AssertionError(unexpected);
            }
        }
    }

    private static void awaitCompletion(CompletableFuture<?> future) {
        await(future.handle((value, failure) -> true));
    }

    private static void assertBystandersWork(List<Call> after) {
        try {
            CompletableFuture<Long> entry = bystanderLedger.append(payload());
            long offset =
                    await(bystanderWriter.append(LogRecord.of("still here"))).lastOffset();
            while (bystanderReader.offset() <= offset) {
                await(bystanderReader.next());
            }
            await(entry);
        } catch (RuntimeException | AssertionError broken) {
            throw new AssertionError("others do not work any more after " + after.getLast(), broken);
        }
    }

    private static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw new AssertionError(Futures.cause(failed));
        } catch (InterruptedException | TimeoutException late) {
            throw new AssertionError(late);
        }
    }
}
