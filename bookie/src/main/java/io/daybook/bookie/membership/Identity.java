package io.daybook.bookie.membership;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.Layout;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a bookie, after its directories have been checked against the metadata store (R78).
 *
 * @param bookie the bookie's id
 * @param incarnation a number that increases whenever the bookie may have lost data (R2)
 * @param loss whether a directory has lost data. If so, {@link #incrementIncarnation} must complete before the bookie serves any
 *     request (R79).
 * @param directories the configured directories, with the storage directories in the order that they had when the
 *     bookie was created
 */
public record Identity(BookieId bookie, long incarnation, boolean loss, Layout directories) {

    /**
     * The services through which an identity is read and written.
     *
     * @param loop runs the methods of {@link Identity} and completes their promises
     * @param address the address at which clients will reach the bookie, or null if it is unknown
     */
    public record Context(
            ClusterLayout cluster,
            MetaStore store,
            Disk disk,
            Entropy entropy,
            Loop loop,
            @Nullable HostPort address) {

        /** Creates the context of a bookie whose address is unknown. */
        public Context(ClusterLayout cluster, MetaStore store, Disk disk, Entropy entropy, Loop loop) {
            this(cluster, store, disk, entropy, loop, null);
        }
    }

    /**
     * Checks at startup that the directories and the metadata store describe the same bookie. If neither contains an
     * identity, creates a new bookie.
     *
     * <p>Without a configured id, the id is read from the directories. If they are empty, the bookie that last used the
     * same address is assumed to have lost its directories. If there was no such bookie, a new id is generated.
     *
     * <p>A new bookie is written to the metadata store first, then to each directory, and is finally marked as
     * formatted in the metadata store. The next start completes these steps after a crash, which is safe because the
     * bookie has not served any request yet.
     *
     * <p>Directories are recognized by their contents, not by their paths, so each of them may have been moved. A
     * directory that is empty, or is an old copy, has lost data.
     *
     * <p>If the directories and the metadata do not match, the promise fails with {@link BookieException.Refused} and
     * nothing is changed. The message says what differs and what to do. Failures of the metadata store and of the disk
     * are passed on.
     *
     * @param configured the configured bookie id, or null if there is none
     * @param lossAccepted whether the bookie may start although a directory has lost data
     */
    public static Promise<Identity> establish(
            @Nullable BookieId configured, Layout directories, boolean lossAccepted, Context context) {
        return configured == null
                ? new IdentityLookup(directories, lossAccepted, context).establish()
                : new IdentityCheck(configured, true, directories, lossAccepted, context).run();
    }

    /**
     * Finds the id that {@link #establish} would use for {@code directories} if no id were configured. Completes with
     * null if it would create a new bookie. Changes nothing.
     */
    public static Promise<@Nullable BookieId> find(Layout directories, Context context) {
        return new IdentityLookup(directories, false, context).find();
    }

    /**
     * Increments the incarnation in each directory, but not yet in the metadata store. Until {@link #incrementIncarnation} has
     * completed, every start finds that the directories are ahead of the metadata, and treats that as a loss of data.
     *
     * <p>A directory without identity files gets them, with a new directory id. If the disk that it replaces is mounted
     * again later, the old id reveals that.
     */
    public Promise<Void> beginIncrementIncarnation(Context context) {
        return new IdentityUpdate(this, context).begin();
    }

    /**
     * Writes this identity and the bookie's address back to metadata that was restored from a backup, unless the
     * metadata is up to date.
     */
    public Promise<Void> restore(Context context) {
        HostPort address = context.address();
        return new IdentityRestore(bookie, directories, context)
                .restoreRunning(incarnation)
                .thenCompose(restored -> address == null
                        ? context.loop().completed(null)
                        : new BookieAddresses(context.store(), context.cluster())
                                .publish(bookie, address, context.loop()));
    }

    /** Durably increments the incarnation, first in each directory and then in the metadata store. */
    public Promise<Identity> incrementIncarnation(Context context) {
        return new IdentityUpdate(this, context).increment(false);
    }

    /**
     * Durably increments the generation, first in each directory and then in the metadata store, and records the
     * current paths of the directories. Any copy of a directory that was made earlier is recognized as old from then
     * on.
     *
     * <p>Call this only while the bookie is registered. If the directories were copied, the registration decides which
     * copy is in use.
     *
     * <p>If a directory is not the one that the metadata records, the promise fails with
     * {@link BookieException.Refused} and nothing is changed. The directory's disk may have been unmounted, and the
     * empty mount point must not take over its identity.
     */
    public Promise<Identity> incrementGeneration(Context context) {
        return new IdentityUpdate(this, context).increment(true);
    }
}
