package io.daybook.namespace.access;

import io.daybook.base.Internal;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Combines the access rules in an archive with those in a backup.
 *
 * @hidden
 */
@Internal
public final class RestoredAccess {
    private RestoredAccess() {}

    /**
     * Returns the rules and ACLs of the newer source, the revocations of both, and the users of the backup.
     *
     * @param backup the rules in the backup, or null if the restore has none
     * @param warnings receives what is not restored
     */
    public static StreamRules of(
            ArchiveNamespace archive, @Nullable AccessRecord backup, boolean backupIsNewer, Consumer<String> warnings) {
        AccessRecord inArchive = AccessRecord.newBuilder()
                .addAllRules(archive.getRulesList())
                .addAllRevocations(archive.getRevocationsList())
                .setExtendedRules(archive.getExtendedRules())
                .setUsers(archive.getUsers())
                .build();
        StreamRules archived = AccessFormat.decode(inArchive);
        StreamRules backedUp = backup == null ? StreamRules.NONE : AccessFormat.decode(backup);

        StreamRules rules = backupIsNewer ? backedUp : archived;
        boolean onlyOlderKinds = !backupIsNewer && archive.getExtendedRules().isEmpty();
        String denials = AccessFormat.digestOfDenials(inArchive);
        // The janitor of an earlier release copies the barriers of denials, but not the ACLs.
        if (onlyOlderKinds && !denials.isEmpty()) {
            boolean sameDenials =
                    backup != null && AccessFormat.digestOfDenials(backup).equals(denials);
            rules = sameDenials ? backedUp : StreamRules.NONE;
            warnings.accept("an earlier release has archived the access rules without the ACLs that deny access, so "
                    + (sameDenials
                            ? "the rules and ACLs are those of the backup"
                            : "no rules or ACLs are restored; create them again"));
        } else if (onlyOlderKinds
                && backup != null
                && !backup.getExtendedRules().isEmpty()) {
            warnings.accept(
                    "the backup has ACLs, rules for prefixes or the permission security, which are not restored, because the newer archive has none; if an earlier release wrote the archive, create them again");
        }
        if (!backupIsNewer && !archive.hasUsers() && !backedUp.users().isEmpty()) {
            warnings.accept(
                    "an earlier release wrote the archive, so the users are those of the backup; delete those that were deleted since");
        }
        return rules.withRevoked(StreamRules.union(archived.revoked(), backedUp.revoked()))
                .withUsers(
                        backupIsNewer || !archive.hasUsers()
                                ? backedUp.users().values()
                                : currentUsers(archived, backedUp, warnings));
    }

    /** The archive has no keys, but shows which users and passwords of the backup have since been deleted or changed. */
    private static List<User> currentUsers(StreamRules archived, StreamRules backedUp, Consumer<String> warnings) {
        List<User> users = new ArrayList<>();
        List<String> incomplete = new ArrayList<>();
        for (User listed : archived.users().values()) {
            User saved = backedUp.users().get(listed.name());
            List<ScramKeys> current = saved == null
                    ? List.of()
                    : saved.keys().stream()
                            .filter(keys -> listed.keys(keys.hash()) instanceof ScramKeys latest
                                    && latest.changedMillis() == keys.changedMillis())
                            .toList();
            users.add(new User(listed.name(), listed.createdMillis(), current));
            if (current.size() < listed.keys().size()) {
                incomplete.add(listed.name());
            }
        }
        if (!incomplete.isEmpty()) {
            warnings.accept(
                    "the archive has no passwords, so %d users cannot log in until you run 'daybook access user set NAME': %s"
                            .formatted(incomplete.size(), incomplete));
        }
        return users;
    }
}
