package io.daybook.cli.stream;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code daybook topic …}: manages the streams of a Kafka topic as a whole. */
@Command(
        name = "topic",
        description = "Creates, shows and manages Kafka topics, with all their partitions.",
        subcommands = {
            TopicAdmin.Create.class,
            TopicList.class,
            TopicDescribe.class,
            TopicRead.class,
            TopicAdmin.Configure.class,
            TopicAdmin.Grow.class,
            TopicAdmin.Delete.class
        })
public final class TopicCommand extends CommandGroup {

    /**
     * Base class of the {@code topic} commands. A partition that cannot be read does not hide the others: the command
     * reports the failure, continues, and exits with the failure's code.
     */
    abstract static class Base extends StreamCommand.Base {
        private @Nullable Loop loop;
        private int exitCode = ExitCode.OK;

        @Override
        void prepare(Connection connection) {
            loop = connection.loop();
        }

        /** Reads the number of partitions. With a direct connection, this works even if no bookie responds. */
        final CompletableFuture<Integer> partitionCount(Namespace namespace, String topic) {
            Topics.checkName(topic);
            if (!throughProxy()) {
                return namespace
                        .topics()
                        .find(topic)
                        .thenApply(found -> found.partitions().size());
            }
            return namespace.describe(topic).thenApply(first -> {
                StreamInfo.TopicPartition place = first.topic();
                return place == null ? 1 : place.partitionCount();
            });
        }

        /** Returns the consumer groups, or null after reporting why they are unknown. */
        final @Nullable ConsumerGroups readGroups(Namespace namespace) {
            if (loop == null) {
                System.err.println("consumer groups are not shown through a proxy; omit --proxy to see them");
                return null;
            }
            try {
                return new StoredGroups(namespace, loop).read().join();
            } catch (CompletionException e) {
                report("the consumer groups", e);
                return null;
            }
        }

        /** Reads the partitions of the topics, and marks those topics that have been deleted meanwhile. */
        final void measure(Namespace namespace, List<TopicTotals> topics) {
            PipelinedReads.forEach(
                    topics.stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .toList(),
                    partition -> namespace.describe(partition.stream()),
                    (partition, read) -> {
                        try {
                            partition.measured(read.join());
                        } catch (CompletionException e) {
                            if (isGone(e)) {
                                partition.markDeleted();
                            } else {
                                report("stream " + partition.stream(), e);
                            }
                        }
                    });
        }

        static boolean isGone(CompletionException thrown) {
            Throwable failure = Futures.cause(thrown);
            return failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted;
        }

        /** Prints why {@code subject} cannot be read, and sets the exit code. */
        final void report(String subject, CompletionException thrown) {
            if (!(Futures.cause(thrown) instanceof DaybookException failure)) {
                throw thrown;
            }
            System.err.printf("daybook: cannot read %s: %s%n", subject, failure.getMessage());
            exitCode = FailureCodes.exitCode(failure);
        }

        final int exitCode() {
            return exitCode;
        }
    }
}
