package io.daybook.cli;

import io.daybook.base.error.Advice;
import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that prints records of a stream. */
abstract class StreamPrinter extends StreamCommand.OnStream {
    private static final long RETRY_MILLIS = 500;

    @Option(
            names = "--format",
            paramLabel = "FORM",
            description =
                    "text (default): the value of each record and a line feed; json: a line with all there is; base64: a line with the value; raw: values with nothing between")
    private @Nullable RecordForm form;

    final void print(Results out, ReadRecord record) {
        RecordForm asked = form;
        (asked != null ? asked : output.json() ? RecordForm.JSON : RecordForm.TEXT).print(out, record);
    }

    /** Prints what is there and what comes, until the stream is sealed; waits while the cluster does not answer. */
    final int follow(Namespace namespace, StartPosition from) {
        Results out = new Results(System.out);
        StartPosition position = from;
        Supplier<LogStream> stream = resolvedOnce(namespace);
        boolean interrupted = false;
        StreamReader reader = null;
        try {
            while (true) {
                try {
                    if (reader == null) {
                        reader = stream.get().openReader(position).join();
                    } else if (interrupted) {
                        stream.get().tail().join();
                    }
                    if (interrupted) {
                        interrupted = false;
                        System.err.println("the cluster answers again; going on at offset " + reader.offset());
                    }
                    position = StartPosition.offset(reader.offset());
                    Records records = reader.next().join();
                    records.forEach(record -> print(out, record));
                    out.flush();
                    if (records.endOfStream()) {
                        return ExitCode.OK;
                    }
                } catch (CompletionException e) {
                    if (!(Futures.cause(e) instanceof StreamException problem) || !worthWaiting(problem.advice())) {
                        throw e;
                    }
                    // A reader is kept if possible: a new one cannot tell that the metadata was restored meanwhile.
                    if (reader != null && problem.advice() != Advice.RETRY) {
                        reader.close();
                        reader = null;
                    }
                    if (!interrupted) {
                        interrupted = true;
                        System.err.println(problem.getMessage() + "; waiting for it to come back");
                    }
                    new CompletableFuture<@Nullable Void>()
                            .completeOnTimeout(null, RETRY_MILLIS, TimeUnit.MILLISECONDS)
                            .join();
                }
            }
        } finally {
            if (reader != null) {
                reader.close();
            }
        }
    }

    /** Keeps the first stream that the name resolves to: an offset means nothing in a later stream of that name. */
    private Supplier<LogStream> resolvedOnce(Namespace namespace) {
        AtomicReference<@Nullable LogStream> resolved = new AtomicReference<>();
        return () -> {
            LogStream stream = Objects.requireNonNullElseGet(resolved.get(), () -> open(namespace));
            resolved.set(stream);
            return stream;
        };
    }

    private static boolean worthWaiting(Advice advice) {
        return advice == Advice.RETRY || advice == Advice.RETRY_ELSEWHERE || advice == Advice.REOPEN;
    }
}
