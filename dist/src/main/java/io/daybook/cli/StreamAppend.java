package io.daybook.cli;

import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream append}: standard input to records. */
@Command(
        name = "append",
        description =
                "Appends each line of standard input as one record, its bytes as they are; says how many on standard error.",
        footer = {
            "",
            "Example: seq 1 1000 | daybook stream append numbers --create",
            "         daybook stream append orders --producer import-7 <orders.txt   (again after a failure: no line twice)"
        })
final class StreamAppend extends StreamCommand.OnStream {
    private static final Duration OWNER_WAIT = Duration.ofSeconds(30);

    @Mixin
    private final StreamCommand.CreateOptions options = new StreamCommand.CreateOptions();

    @Option(names = "--create", description = "make the stream if there is none")
    private boolean create;

    @Option(
            names = "--take-over",
            description = "end the rights of whoever owns the stream now, instead of waiting up to 30 s for it to go")
    private boolean takeOver;

    @Option(
            names = "--format",
            paramLabel = "FORM",
            defaultValue = "text",
            description =
                    "text (default): each line a record; json, base64: one in each line, as 'read' prints them; raw: all of it one record")
    private RecordForm form = RecordForm.TEXT;

    @Option(names = "--key", paramLabel = "KEY", description = "the key of every record")
    private @Nullable String key;

    @Option(names = "--header", paramLabel = "NAME=VALUE", description = "a header of every record; may be repeated")
    private Map<String, String> headers = new LinkedHashMap<>();

    @Option(
            names = "--producer",
            paramLabel = "NAME",
            description =
                    "a name for this input: with the same name again, records that are in the stream already are left out")
    private @Nullable String producer;

    @Override
    void check() {
        super.check();
        options.over(StreamConfig.DEFAULT);
    }

    @Override
    int run(Namespace namespace) throws Exception {
        if (create) {
            options.createIfMissing(namespace, name());
        }
        StreamWriter writer = namespace
                .openWriter(name(), takeOver ? WriterOptions.takingOver() : WriterOptions.waiting(OWNER_WAIT))
                .join();
        int valueBytesMax = StreamConfig.DEFAULT.recordSizeMax().intBytes();
        LineReader lines = new LineReader(System.in, form.lineBytesMax(valueBytesMax));
        RecordForm.Source source = form.source(System.in, lines, valueBytesMax);
        long known;
        long count;
        try (Progress progress = new Progress("appending", "records", -1, SystemClock.INSTANCE)) {
            known = producer == null
                    ? 0
                    : writer.lastSequence(ProducerSequence.idOf(producer)).join() + 1;
            count = append(writer, source, known, progress);
        } catch (RuntimeException failed) {
            // what had been acknowledged stays; the stream is given back as far as that goes, and the first failure
            // is the one to report
            writer.close().handle((closed, alsoFailed) -> null).join();
            throw failed;
        }
        writer.close().join();
        print(writer.committedTail(), count, known);
        if (form == RecordForm.TEXT) {
            lines.printRemark();
        }
        return ExitCode.OK;
    }

    /** Appends all records but the first {@code known}; returns how many there were. */
    private long append(StreamWriter writer, RecordForm.Source source, long known, Progress progress) throws Exception {
        InFlight inFlight = new InFlight();
        long id = producer == null ? 0 : ProducerSequence.idOf(producer);
        long count = 0;
        for (LogRecord record = source.next(); record != null; record = source.next()) {
            if (count >= known) {
                int size = (int) Math.min(Integer.MAX_VALUE, record.contentBytes());
                inFlight.awaitRoom(size);
                inFlight.add(
                        size,
                        producer == null
                                ? writer.append(marked(record))
                                : writer.append(
                                        List.of(marked(record)),
                                        AppendOptions.DEFAULT.withProducer(new ProducerSequence(id, 0, count))));
                progress.step(1);
            }
            count++;
        }
        inFlight.drain();
        return count;
    }

    private LogRecord marked(LogRecord record) {
        LogRecord marked = key == null ? record : record.withKey(key.getBytes(StandardCharsets.UTF_8));
        for (Map.Entry<String, String> header : headers.entrySet()) {
            marked = marked.withHeader(new RecordHeader(
                    header.getKey().getBytes(StandardCharsets.UTF_8),
                    header.getValue().getBytes(StandardCharsets.UTF_8)));
        }
        return marked;
    }

    private void print(long tail, long read, long known) {
        long left = Math.min(read, known);
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("stream", name());
        result.put("records", read - left);
        result.put("tail", tail);
        if (producer != null) {
            result.put("known", left);
        }
        if (output.json()) {
            System.out.println(JsonOutput.line(result));
        } else {
            System.err.printf("appended %,d records to %s; its tail is %d%n", read - left, name(), tail);
            if (left > 0) {
                System.err.printf("%,d were there already%n", left);
            }
        }
    }
}
