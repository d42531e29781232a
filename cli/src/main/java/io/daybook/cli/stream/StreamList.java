package io.daybook.cli.stream;

import io.daybook.cli.output.BufferedOutput;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream list}: lists the names of streams, or a summary of each. */
@Command(
        name = "list",
        description = "Lists the streams. Each partition of a Kafka topic is a stream; 'topic list' adds them up.",
        footer = {"", "Example: daybook stream list --prefix orders/ -o json", "         daybook stream ls -l"})
final class StreamList extends StreamCommand.Base {
    private static final int PAGE_SIZE = 10_000;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "list only names with this prefix")
    private String prefix = "";

    @Option(names = "--after", paramLabel = "NAME", description = "list only names that sort after this one")
    private String after = "";

    @Option(names = "--limit", paramLabel = "N", description = "list at most N names")
    private long limit = Long.MAX_VALUE;

    @Option(
            names = {"-l", "--long"},
            description =
                    "also print each stream's records, the stored size of one replica, its cursors, the lag of the slowest cursor in records, and its retention")
    private boolean detailed;

    @Mixin
    private final ArchiveUriOption archive = new ArchiveUriOption();

    @Override
    ArchiveUriOption archiveUri() {
        return archive;
    }

    record StreamName(String name) {}

    @Override
    protected void check() {
        super.check();
        if (limit < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--limit %d lists nothing; use 1 or more".formatted(limit));
        }
    }

    @Override
    int run(Namespace namespace) {
        if (detailed) {
            List<String> names = new ArrayList<>();
            forEachName(namespace, names::add);
            return StreamTable.read(namespace, names).print(output);
        }
        BufferedOutput out = new BufferedOutput(System.out);
        forEachName(
                namespace,
                name -> out.line(
                        output.json()
                                ? JsonOutput.toBytes(new StreamName(name))
                                : name.getBytes(StandardCharsets.UTF_8)));
        out.flush();
        return ExitCode.OK;
    }

    private void forEachName(Namespace namespace, Consumer<String> action) {
        String last = after;
        long left = limit;
        while (left > 0) {
            int pageSize = (int) Math.min(PAGE_SIZE, left);
            List<String> page = namespace.list(prefix, last, pageSize).join();
            for (String name : page) {
                action.accept(name);
                last = name;
            }
            left = page.size() < pageSize ? 0 : left - pageSize;
        }
    }
}
