package io.daybook.proxy.kafka.produce;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.InitProducerIdResponse;

/** Gives each idempotent producer a random id. Ids of 63 bits do not collide in practice, so none is stored. */
final class InitProducerIdHandler implements ApiHandler {
    private final SecureRandom random = new SecureRandom();

    @Override
    public CompletableFuture<InitProducerIdResponse> handle(KafkaRequest request) {
        InitProducerIdResponseData response = new InitProducerIdResponseData();
        Errors error = refusal(request);
        if (error == Errors.NONE) {
            response.setProducerId(random.nextLong() >>> 1).setProducerEpoch((short) 0);
        } else {
            response.setErrorCode(error.code())
                    .setProducerId(RecordBatch.NO_PRODUCER_ID)
                    .setProducerEpoch(RecordBatch.NO_PRODUCER_EPOCH);
        }
        return CompletableFuture.completedFuture(new InitProducerIdResponse(response));
    }

    private static Errors refusal(KafkaRequest request) {
        if (request.message(InitProducerIdRequest.class).data().transactionalId() != null) {
            return ProduceErrors.refuseTransaction(request).error();
        }
        return request.caller().tryAuthorize(Action.GET_PRODUCER_ID, "")
                ? Errors.NONE
                : Errors.CLUSTER_AUTHORIZATION_FAILED;
    }
}
