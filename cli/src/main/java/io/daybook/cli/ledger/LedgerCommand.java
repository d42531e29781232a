package io.daybook.cli.ledger;

import io.daybook.base.error.ShellQuoting;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.input.ImportJob;
import io.daybook.cli.input.ImportProgress;
import io.daybook.cli.input.InFlightAppends;
import io.daybook.cli.input.LineReader;
import io.daybook.cli.output.BufferedOutput;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.Table;
import io.daybook.cli.output.TextOrBase64;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.SpaceNotes;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.stream.metadata.SegmentInfo;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook ledger …}: direct access to ledgers. Each line of input or output is one entry. */
@Command(
        name = "ledger",
        description =
                "Creates, reads and manages ledgers, the append-only sequences of entries that streams are built from.",
        subcommands = {
            LedgerCommand.Create.class,
            LedgerCommand.Append.class,
            LedgerCommand.Read.class,
            LedgerCommand.Info.class,
            LedgerCommand.ListAll.class,
            LedgerCommand.Recover.class,
            LedgerCommand.Trace.class,
            LedgerCommand.Delete.class
        })
public final class LedgerCommand extends CommandGroup {

    /** Base class of the {@code ledger} commands. */
    abstract static class Base extends ConnectedCommand {
        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "file whose entire content, including any trailing newline, is the ledger's password")
        private @Nullable Path passwordFile;

        Password password() {
            if (passwordFile == null) {
                return Password.EMPTY;
            }
            try {
                return Password.of(Files.readAllBytes(passwordFile));
            } catch (IOException e) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "cannot read the password file %s; check the path and its permissions".formatted(passwordFile),
                        e);
            }
        }

        OpenOptions open() {
            return OpenOptions.DEFAULT.withPassword(password());
        }
    }

    /** Base class of the commands that create a ledger. */
    abstract static class CreatingCommand extends Base {
        @Option(
                names = "--replication",
                paramLabel = "E/Qw/Qa",
                defaultValue = "3/3/2",
                description = "ensemble size, write quorum and ack quorum (default: ${DEFAULT-VALUE})")
        private Replication replication = Replication.DEFAULT;

        @Option(
                names = "--digest",
                paramLabel = "TYPE",
                defaultValue = "CRC32C",
                description = "checksum type: CRC32C, CRC32, HMAC or DUMMY (default: CRC32C)")
        private DigestType digest = DigestType.CRC32C;

        LedgerWriter create(Connection connection) {
            return connection
                    .ledgers()
                    .create(LedgerOptions.DEFAULT
                            .withReplication(replication)
                            .withDigestType(digest)
                            .withPassword(password()))
                    .join();
        }

        record Created(long ledger, String state, long lastEntry) {}

        /** Prints the new ledger's id. {@code closed} is its final metadata, or null if it was left open. */
        void printId(LedgerWriter writer, @Nullable LedgerMetadata closed) {
            long id = writer.ledger().value();
            Created result = closed == null
                    ? new Created(id, "OPEN", writer.lastAddConfirmed())
                    : new Created(id, "CLOSED", closed.lastEntry());
            output.print(result, writer.ledger().toString());
        }
    }

    @Command(
            name = "create",
            description = "Creates an empty, closed ledger and prints its id.",
            footer = {"", "Example: daybook ledger create --replication 3/3/2"})
    static final class Create extends CreatingCommand {
        @Override
        protected int run(Connection connection) {
            LedgerWriter writer = create(connection);
            printId(writer, writer.close().join());
            return ExitCode.OK;
        }
    }

    @Command(
            name = "append",
            description = {
                "Appends each line of standard input as one entry to a new ledger. It then closes the ledger and prints its id.",
                "On a failure, SIGTERM or Ctrl-C, it reports how many entries it stored and where to resume."
            },
            footer = {"", "Example: seq 1 1000 | daybook ledger append"})
    static final class Append extends CreatingCommand {
        @Option(names = "--no-close", description = "leave the ledger open, as a crashed writer would")
        private boolean noClose;

        @Override
        protected int run(Connection connection) throws Exception {
            // Limit the appends in flight, because the writer rejects appends that exceed its window.
            try (ImportJob job = new ImportJob(
                    System.in, new InFlightAppends(connection.windowEntries(), connection.windowBytes()))) {
                LineReader lines =
                        new LineReader(job.input(), connection.ledgers().payloadBytesMax());
                // Read the first line before creating the ledger, so that unreadable input leaves no empty ledger
                // behind.
                byte[] first = lines.next();
                LedgerWriter writer = create(connection);
                job.interruptOnExit(() -> summary(job, writer, false));
                writer.ended().thenAccept(failure -> {
                    if (failure != null) {
                        job.fail(failure);
                    }
                });
                try {
                    append(job, writer, first, lines);
                    printId(writer, noClose ? null : writer.close().join());
                } catch (IOException | RuntimeException failure) {
                    job.awaitOutcomes();
                    throw job.failure(failure, closeAndSummarize(job, writer));
                }
                lines.printWarning();
                return ExitCode.OK;
            }
        }

        private static void append(ImportJob job, LedgerWriter writer, byte @Nullable [] first, LineReader lines)
                throws IOException, InterruptedException {
            try (ImportProgress progress = new ImportProgress("entries")) {
                for (byte[] next = first; next != null; next = lines.next()) {
                    byte[] line = next;
                    job.append(lines.lineNumber(), line.length, () -> writer.append(Unpooled.wrappedBuffer(line)));
                    progress.step();
                }
                job.finish();
            }
        }

        private String closeAndSummarize(ImportJob job, LedgerWriter writer) {
            boolean closed = !noClose
                    && writer.close()
                            .handle((metadata, failure) -> failure == null)
                            .join();
            return summary(job, writer, closed);
        }

        private static String summary(ImportJob job, LedgerWriter writer, boolean closed) {
            String summary = "%s; %s"
                    .formatted(job.describeStored("entries", "ledger " + writer.ledger()), job.describeResume());
            return closed
                    ? summary
                    : "%s; 'daybook ledger recover %s' closes the ledger and shows its last entry"
                            .formatted(summary, writer.ledger());
        }
    }

    /** Base class of the commands that operate on one existing ledger. */
    abstract static class SingleLedgerCommand extends Base {
        @Parameters(index = "0", paramLabel = "LEDGER", description = "the ledger's id")
        private LedgerId ledger = new LedgerId(0);

        LedgerId ledger() {
            return ledger;
        }
    }

    @Command(
            name = "read",
            description = "Prints the entries of a ledger, one per line.",
            footer = {"", "Example: daybook ledger read 12 --from 100 --to 199"})
    static final class Read extends SingleLedgerCommand {
        private static final int ENTRIES_PER_READ = 500;
        private static final long BYTES_PER_READ = 4 << 20;

        @Option(names = "--from", paramLabel = "ENTRY", description = "id of the first entry to print (default: 0)")
        private @Nullable Long first;

        @Option(
                names = "--to",
                paramLabel = "ENTRY",
                description = "id of the last entry to print (default: the last add confirmed)")
        private @Nullable Long to;

        @Override
        protected void check() {
            long from = first == null ? 0 : first;
            if (from < 0 || (to != null && to < from)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "there are no entries %d to %s: entry ids start at 0 and ascend; correct --from or --to"
                                .formatted(from, to == null ? "the last" : to.toString()));
            }
        }

        @Override
        protected int run(Connection connection) {
            try (LedgerReader reader =
                    connection.ledgers().open(ledger(), open()).join()) {
                long from = first == null ? 0 : first;
                long last = reader.closed()
                        ? reader.lastAddConfirmed()
                        : reader.readLastAddConfirmed().join();
                long requested = to != null ? to : first != null ? first : -1;
                if (requested > last) {
                    throw new CommandFailure(
                            ExitCode.NOT_FOUND,
                            "ledger %s has no confirmed entry %d%s"
                                    .formatted(
                                            ledger(),
                                            requested,
                                            last < 0 ? ": it has none" : "; the last one is " + last));
                }
                long end = to != null ? to : last;
                BufferedOutput out = new BufferedOutput(System.out);
                long next = from;
                while (next <= end) {
                    int count = (int) Math.min(ENTRIES_PER_READ, end - next + 1);
                    try (LedgerEntries entries =
                            reader.readBatch(next, count, BYTES_PER_READ).join()) {
                        for (LedgerEntry entry : entries) {
                            print(out, entry);
                        }
                        next += entries.size();
                    } finally {
                        // Flush after a failure too, because the entries before it are valid.
                        out.flush();
                    }
                }
                return ExitCode.OK;
            }
        }

        record JsonEntry(
                long entry,
                @Nullable String value,
                @Nullable String valueBase64) {}

        private void print(BufferedOutput out, LedgerEntry entry) {
            if (output.json()) {
                TextOrBase64 value = TextOrBase64.of(entry.bytes());
                out.line(JsonOutput.toBytes(new JsonEntry(entry.entryId(), value.text(), value.base64())));
            } else {
                out.line(entry.bytes());
            }
        }
    }

    @Command(
            name = "info",
            description = "Prints the metadata of a ledger, with its stream and the owner of that stream.",
            footer = {"", "Example: daybook ledger info 12 -o json"})
    static final class Info extends SingleLedgerCommand {
        @Override
        protected int run(Connection connection) {
            LedgerMetadata ledgerMetadata =
                    connection.ledgers().metadata(ledger()).join();
            LedgerDetails.read(connection, ledger(), ledgerMetadata, null).print(output);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "list",
            description = "Lists all ledgers, with their streams and the owners of those streams.",
            footer = {"", "Example: daybook ledger list -o json"})
    static final class ListAll extends Base {
        record LedgerRow(long ledger, String state, long lastEntry, long length, String stream, String owner) {}

        @Override
        protected int run(Connection connection) {
            List<LedgerId> ids = connection.ledgers().list().join();
            Table<LedgerRow> table = new Table<>(LedgerRow.class);
            LedgerOwners owners = new LedgerOwners(connection);
            List<CompletableFuture<LedgerMetadata>> pendingMetadata = new ArrayList<>();
            for (LedgerId id : ids) {
                pendingMetadata.add(connection.ledgers().metadata(id));
            }
            for (int i = 0; i < ids.size(); i++) {
                LedgerMetadata ledgerMetadata = Connection.joinUnlessDeleted(pendingMetadata.get(i));
                if (ledgerMetadata != null) {
                    // Skip a ledger that was deleted after it was listed.
                    LedgerOwners.Usage usage = owners.find(ids.get(i), ledgerMetadata);
                    table.add(new LedgerRow(
                            ids.get(i).value(),
                            ledgerMetadata.state().name(),
                            ledgerMetadata.lastEntry(),
                            ledgerMetadata.length(),
                            usage.stream(),
                            usage.owner()));
                }
            }
            output.print(table);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "recover",
            description = {
                "Fences the writer of a ledger, determines the last entry and closes the ledger.",
                "The live owner of a stream continues in a new segment. The writer of any other ledger fails."
            },
            footer = {"", "Example: daybook ledger recover 12"})
    static final class Recover extends SingleLedgerCommand {
        @Override
        protected int run(Connection connection) {
            LedgerMetadata before = connection.ledgers().metadata(ledger()).join();
            LedgerOwners.Usage usage = new LedgerOwners(connection).find(ledger(), before);
            if (!before.closed() && usage.hasLiveWriter()) {
                System.err.printf(
                        "warning: fencing the live writer of %s; it will continue in a new segment%n",
                        usage.describe(ledger()));
            }
            try (LedgerReader reader =
                    connection.ledgers().openAndRecover(ledger(), open()).join()) {
                // Before this process exits, wait until the recovery has stored its decisions, which 'ledger trace'
                // prints.
                connection.ledgers().decisions(ledger()).join();
                LedgerDetails.read(connection, ledger(), reader.metadata(), null)
                        .print(output);
                return ExitCode.OK;
            }
        }
    }

    @Command(
            name = "trace",
            description =
                    "Prints the history of a ledger's ensembles and last entry. It shows the decisions that recoveries made, and those that the writer made after failures.",
            footer = {"", "Example: daybook ledger trace 12"})
    static final class Trace extends SingleLedgerCommand {
        @Override
        protected int run(Connection connection) {
            LedgerMetadata ledgerMetadata =
                    connection.ledgers().metadata(ledger()).join();
            List<String> decisions = connection.ledgers().decisions(ledger()).join();
            LedgerDetails.read(connection, ledger(), ledgerMetadata, decisions).print(output);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "delete",
            description = {
                "Deletes a ledger permanently, and fences its writer first if it is open.",
                "If the ledger is a segment of a stream, its records are lost. Use 'stream truncate' or 'stream delete' instead."
            },
            footer = {"", "Example: daybook ledger delete 12 --yes"})
    static final class Delete extends SingleLedgerCommand {
        @Option(
                names = "--force",
                description =
                        "delete the ledger even if it cannot be recovered because too many of its bookies are lost")
        private boolean force;

        @Mixin
        private final ConfirmOptions confirm = new ConfirmOptions();

        record Deletion(long ledger, boolean deleted) {}

        @Override
        protected int run(Connection connection) {
            LedgerMetadata ledgerMetadata =
                    connection.ledgers().metadata(ledger()).join();
            LedgerOwners.Usage usage = new LedgerOwners(connection).find(ledger(), ledgerMetadata);
            String description = "ledger %s (%s, last entry %d, %d bytes%s)"
                    .formatted(
                            ledger(),
                            ledgerMetadata.state(),
                            ledgerMetadata.lastEntry(),
                            ledgerMetadata.length(),
                            usage.stream().isEmpty() ? "" : "; " + usage.describeStream());
            if (usage.hasLiveWriter()) {
                System.err.printf(
                        "warning: %s has a live writer, which stops if acknowledged records are deleted%n",
                        usage.describe(ledger()));
            }
            boolean proceed = confirm.proceed("delete " + description);
            if (proceed) {
                LedgerClient ledgers = connection.ledgers();
                (force ? ledgers.deleteUnrecoverable(ledger(), open()) : ledgers.delete(ledger(), open())).join();
                System.err.println("deleted " + description + consequence(usage) + "; " + SpaceNotes.DELETED_LEDGER);
            }
            output.printIfJson(new Deletion(ledger().value(), proceed));
            return ExitCode.OK;
        }

        private static String consequence(LedgerOwners.Usage usage) {
            SegmentInfo segment = usage.segment();
            if (segment == null
                    || !(segment.state() == SegmentInfo.State.OPEN || segment.state() == SegmentInfo.State.CLOSED)) {
                return "";
            }
            if (segment.copy() != null) {
                return "; the stream still lists it, and its readers use the copy in the archive instead";
            }
            return "; the stream still lists it, so accept the loss with 'daybook stream force-close %s --segment %d --accept-loss'"
                    .formatted(ShellQuoting.quote(usage.stream()), segment.seq());
        }
    }
}
