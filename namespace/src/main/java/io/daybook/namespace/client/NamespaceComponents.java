package io.daybook.namespace.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NameListing;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.namespace.metadata.TopicDirectory;
import io.daybook.namespace.metadata.TopicLookups;
import io.daybook.namespace.metadata.UnplaceableStreams;
import io.daybook.namespace.ownership.Instances;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.writer.StreamWriters;
import java.util.List;
import java.util.function.Supplier;

/**
 * The components that a namespace shares with its {@link NamedStream} handles.
 *
 * @param instances registers this process, and finds the others
 * @param streams stores the metadata of streams
 * @param events starts watching the namespace
 * @param directories create, find, change and delete streams; one for each loop
 * @param topicLookups reads topics
 * @param topics creates, changes and deletes topics
 * @param names lists stream names
 * @param system creates and lists system streams
 * @param cursors stores cursors
 * @param unplaceable lists the streams for which the cluster is too small
 * @param deletion executes truncate and force-close
 * @param clock the local clock, checked against the clock of the metadata store
 * @param writers opens writers
 * @param readers opens readers, and resolves positions
 * @param ledgers the client for the ledgers of the streams
 * @param loops the loops over which streams are spread
 */
record NamespaceComponents(
        Instances instances,
        StreamNodes streams,
        Supplier<NamespaceEvents> events,
        List<StreamDirectory> directories,
        TopicLookups topicLookups,
        TopicDirectory topics,
        NameListing names,
        SystemDirectory system,
        CursorNodes cursors,
        ObservedLeases leases,
        CursorNodes leaderLeases,
        ObservedLeases observedLeaders,
        UnplaceableStreams unplaceable,
        RecordDeletion deletion,
        ClusterClock clock,
        StreamWriters writers,
        StreamReaders readers,
        LedgerClient ledgers,
        Loops loops) {
    /** Returns the main loop, which runs the calls that list or change streams. */
    Loop loop() {
        return loops.of(0);
    }

    /** Returns the directory of the main loop. */
    StreamDirectory directory() {
        return directories.get(0);
    }
}
