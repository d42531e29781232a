package io.daybook.proxy.peer;

import io.daybook.base.error.Check;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.KafkaBatch;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Converts the Kafka batches with acks=0 that a proxy forwards, so that their owner treats them like its own. */
public final class ForwardedBatches {
    private ForwardedBatches() {}

    /** Returns the request for one part of a batch. A proxy of an earlier release stores it as a native append. */
    static AppendRequest.Builder encode(RecordParts part, AppendOptions options) {
        Check.state(
                part.parts().size() == 1,
                "cannot forward %s parts in one request",
                part.parts().size());
        AppendRequest.Builder request = Messages.append(part.parts().get(0), options);
        KafkaBatch.Builder batch = KafkaBatch.newBuilder();
        if (request.hasProducer()) {
            batch.setProducer(request.getProducer());
        }
        return request.clearProducer().setKafkaBatch(batch);
    }

    /**
     * Appends the Kafka batch of a request.
     *
     * @throws StreamException.Invalid if the request is malformed
     */
    public static CompletableFuture<AppendResult> append(AppendRequest request, Appends session) {
        AppendRequest.Builder plain = request.toBuilder().clearKafkaBatch();
        if (request.hasProducer()
                || request.hasGroup()
                || !(Messages.records(plain.build()) instanceof EncodedRecords records)
                || records.body().hasTxids()) {
            throw new StreamException.Invalid(
                    "a request with kafka_batch must have encoded records without txids, and neither a producer nor a group");
        }
        if (request.getKafkaBatch().hasProducer()) {
            plain.setProducer(request.getKafkaBatch().getProducer());
        }
        AppendOptions options = Messages.options(plain.build());
        ProducerSequence first = options.producer();
        return session.append(
                new RecordParts(List.of(records), RecordParts.Standing.NEVER_RETRIED),
                first == null
                        ? options
                        : options.withProducer(
                                ProducerSequence.ofRecords(first.producer(), first.epoch(), first.sequence())));
    }
}
