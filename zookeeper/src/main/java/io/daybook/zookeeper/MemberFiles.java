package io.daybook.zookeeper;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.common.AtomicFileWritingIdiom;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a ZooKeeper server, and the files in it that tie it to an ensemble.
 *
 * <p>{@code data/myid} holds the member's id, as in any ZooKeeper installation. {@code data/members} holds the ids of
 * the ensemble in which the member last served, separated by commas. A standalone server has neither file.
 * {@code data/standalone} marks a former member that has since served alone, until it has served in an ensemble again.
 */
final class MemberFiles {
    // The preallocation step of the transaction log. ZooKeeper's default is 64 MiB.
    private static final int LOG_STEP_BYTES = 1 << 20;

    private final Path directory;
    private final Path myId;
    private final Path members;
    private final Path servedAlone;

    MemberFiles(Path directory) {
        this.directory = directory;
        this.myId = directory.resolve("data/myid");
        this.members = directory.resolve("data/members");
        this.servedAlone = directory.resolve("data/standalone");
    }

    /** Returns the directory for ZooKeeper's snapshots and transaction logs, and configures the logs. */
    File prepareStorage() {
        FileTxnLog.setPreallocSize(LOG_STEP_BYTES);
        return directory.resolve("data").toAbsolutePath().toFile();
    }

    /** Refuses the directory of a member. Served alone, its data would diverge from that of the ensemble. */
    void claimStandalone() throws IOException {
        if (Files.exists(myId)) {
            throw new MetadataServerException.Refused(
                    "%s belongs to member %s of a ZooKeeper ensemble; set zookeeper.id and zookeeper.servers. If the other members are permanently lost, see 'Recovering from the loss of a majority' in docs/operate/zookeeper.md"
                            .formatted(directory, Files.readString(myId).strip()));
        }
        if (Files.exists(members) || Files.exists(directory.resolve("data/version-2/acceptedEpoch"))) {
            write(servedAlone, "");
        }
        Files.deleteIfExists(members);
    }

    /** Returns whether a former member has served alone, and so has data that no other member has. */
    boolean hasServedAlone() {
        return Files.exists(servedAlone);
    }

    /** Checks that the directory may be used with {@code config}, and records the member's id. */
    void claimMember(ZooKeeperConfig config) throws IOException {
        String id = Integer.toString(config.id());
        if (!Files.exists(myId)) {
            write(myId, id);
        }
        String recorded = Files.readString(myId).strip();
        if (!recorded.equals(id)) {
            throw new MetadataServerException.Refused(
                    "%s belongs to member %s of the ZooKeeper ensemble, but zookeeper.id is %s; correct the id, or use an empty directory for a new member"
                            .formatted(directory, recorded, id));
        }
        if (Files.exists(members)) {
            checkSingleChange(List.of(Files.readString(members).strip().split(",")), ids(config));
        }
    }

    /** Two lists that differ in one member have no disjoint majorities, so they cannot elect two leaders. */
    private static void checkSingleChange(List<String> before, List<String> now) {
        long added = now.stream().filter(id -> !before.contains(id)).count();
        long removed = before.stream().filter(id -> !now.contains(id)).count();
        if (added + removed > 1) {
            throw new MetadataServerException.Refused(
                    "zookeeper.servers has the members %s, but this server last ran with %s; such a change could elect two leaders. Add or remove one member at a time, and restart all members after each change"
                            .formatted(now, before));
        }
    }

    /** Records the ensemble in which the member now serves. */
    void recordMembers(ZooKeeperConfig config) throws IOException {
        write(members, String.join(",", ids(config)));
        Files.deleteIfExists(servedAlone);
    }

    private static List<String> ids(ZooKeeperConfig config) {
        return config.servers().stream()
                .map(MemberAddress::id)
                .sorted()
                .map(String::valueOf)
                .toList();
    }

    private static void write(Path file, String line) throws IOException {
        new AtomicFileWritingIdiom(file.toFile(), (Writer writer) -> writer.write(line + "\n"));
    }

    /** Returns the exception for a server that has stopped because of {@code cause}, or for an unknown reason. */
    MetadataServerException.Stopped stopped(HostPort address, @Nullable Throwable cause) {
        return new MetadataServerException.Stopped(
                "the ZooKeeper server at %s has stopped unexpectedly%s; see its log, check the disk of %s (free space: %s), and restart it"
                        .formatted(
                                address, cause == null ? "" : " (" + cause.getMessage() + ")", directory, freeSpace()),
                cause);
    }

    /** Returns the exception for a server that could not start because of {@code failure}. */
    MetadataServerException.Refused cannotStart(Exception failure) {
        if (failure instanceof MetadataServerException.Refused refused) {
            return refused;
        }
        // ZooKeeper wraps the failure to load its database in an exception with a generic message.
        Throwable cause = failure.getCause() instanceof IOException unreadable ? unreadable : Futures.cause(failure);
        return new MetadataServerException.Refused(
                "ZooKeeper cannot start on %s: %s".formatted(directory, cause), failure);
    }

    private String freeSpace() {
        try {
            return DataSize.bytes(Files.getFileStore(directory).getUsableSpace())
                    .toString();
        } catch (IOException e) {
            return "unknown (" + FileReason.of(e) + ")";
        }
    }
}
