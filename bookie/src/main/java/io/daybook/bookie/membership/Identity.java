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
import org.jspecify.annotations.Nullable;

/**
 * Who this bookie is, once its directories and the metadata store agree (R78).
 *
 * @param bookie its name
 * @param incarnation grows whenever data may have been lost (R2)
 * @param loss whether directories were found that miss data; {@link #raise} before anything is answered (R79)
 * @param directories as configured, but those of entry logs in the order in which the bookie was made
 */
public record Identity(BookieId bookie, long incarnation, boolean loss, Layout directories) {

    /**
     * Where a bookie's identity stands, and how it is changed there.
     *
     * @param loop does the work, and completes what the methods of an identity return
     * @param address where clients will reach the bookie; null if that is not known
     */
    public record Places(
            ClusterLayout cluster,
            MetaStore store,
            Disk disk,
            Entropy entropy,
            Loop loop,
            @Nullable HostPort address) {

        /** Of a bookie without an address. */
        public Places(ClusterLayout cluster, MetaStore store, Disk disk, Entropy entropy, Loop loop) {
            this(cluster, store, disk, entropy, loop, null);
        }
    }

    /**
     * Compares what stands in the metadata store with what stands in the directories: all present and equal, this bookie may start; nothing anywhere, a new
     * bookie is made of them.
     *
     * <p>A bookie without a configured id is the one that its directories name. If they are empty, it is the one that was last at its address, and has lost them;
     * if there was none, a new one with a new name.
     *
     * <p>A new bookie is written to the metadata store first, then to each directory, and only then marked as formatted there. A crash at any step leaves
     * something that the next start completes, since such a bookie has never served anything.
     *
     * <p>What is in a directory decides, not its path: directories may have moved, each by itself.
     *
     * <p>A directory that is empty, or an old copy, means that data is lost; then the bookie may start only if {@code lossAccepted}.
     *
     * <p>Fails with {@link BookieException.Refused}, having changed nothing, when they do not agree; the message says what differs and what to do. Other
     * failures are those of the store and the disk.
     *
     * @param configured what the operator calls the bookie, null if nothing
     */
    public static Promise<Identity> establish(
            @Nullable BookieId configured, Layout directories, boolean lossAccepted, Places places) {
        return configured == null
                ? new IdentityLookup(directories, lossAccepted, places).establish()
                : new IdentityCheck(configured, true, directories, lossAccepted, places).run();
    }

    /** Which bookie a start without a configured id would take {@code directories} for; null if a new one would be made of them. Changes nothing. */
    public static Promise<@Nullable BookieId> find(Layout directories, Places places) {
        return new IdentityLookup(directories, false, places).find();
    }

    /**
     * Makes the incarnation greater in each directory, but not yet in the metadata store: until {@link #raise} has ended, every start finds the directories
     * ahead, and from that a loss. Directories without their files get them, with an id of their own, so that the disk that was there before cannot come back
     * unnoticed.
     */
    public Promise<Void> beginRaise(Places places) {
        return new IdentityRaise(this, places).begin();
    }

    /** Writes this identity back to metadata that was restored from a backup, unless it is current there. */
    public Promise<Void> restore(Places places) {
        return new IdentityRestore(bookie, directories, places).restore(incarnation);
    }

    /** Makes the incarnation greater, durably: in each directory first, then in the metadata store. */
    public Promise<Identity> raise(Places places) {
        return new IdentityRaise(this, places).raise(false);
    }

    /**
     * Makes the generation greater in the same way, and notes where the directories lie now: copies that were made before are known as old from then on. Only a
     * bookie that is registered may do so, since of two copies that is the one in use. Fails with {@link BookieException.Refused}, having changed nothing, when
     * a directory is not the one that the cluster knows: its disk may have been unmounted, and what is empty now must not pass for it.
     */
    public Promise<Identity> renew(Places places) {
        return new IdentityRaise(this, places).raise(true);
    }
}
