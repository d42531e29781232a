package io.daybook.proxy.kafka.metadata;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.KafkaRequest;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;

/** Serves DescribeCluster. Every proxy names itself as the controller, because each can serve the admin APIs. */
final class DescribeClusterHandler implements ApiHandler {
    private final Brokers brokers;

    DescribeClusterHandler(Brokers brokers) {
        this.brokers = brokers;
    }

    @Override
    public CompletableFuture<DescribeClusterResponse> handle(KafkaRequest request) {
        DescribeClusterRequestData asked =
                request.message(DescribeClusterRequest.class).data();
        DescribeClusterResponseData response = new DescribeClusterResponseData();
        EndpointType type = EndpointType.fromId(asked.endpointType());
        if (type == EndpointType.BROKER) {
            response.setClusterId(brokers.clusterId())
                    .setControllerId(brokers.self().id())
                    .setClusterAuthorizedOperations(
                            asked.includeClusterAuthorizedOperations()
                                    ? AuthorizedOperations.onCluster(request.caller())
                                    : AuthorizedOperations.NOT_REQUESTED);
            for (Node node : brokers.all(request.listener())) {
                response.brokers()
                        .add(new DescribeClusterBroker()
                                .setBrokerId(node.id())
                                .setHost(node.host())
                                .setPort(node.port())
                                .setRack(node.rack()));
            }
        } else {
            Errors error = type == EndpointType.CONTROLLER
                    ? Errors.MISMATCHED_ENDPOINT_TYPE
                    : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            response.setErrorCode(error.code()).setErrorMessage("Daybook has only brokers; use bootstrap.servers");
        }
        return CompletableFuture.completedFuture(new DescribeClusterResponse(response));
    }
}
