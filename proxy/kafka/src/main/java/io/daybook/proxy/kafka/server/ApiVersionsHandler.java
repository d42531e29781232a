package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.KafkaRequest;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;

/** Serves ApiVersions, with which a client learns the APIs and versions of the port. */
final class ApiVersionsHandler implements ApiHandler {
    private final ApiRegistry apis;

    ApiVersionsHandler(ApiRegistry apis) {
        this.apis = apis;
    }

    @Override
    public CompletableFuture<ApiVersionsResponse> handle(KafkaRequest request) {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        apis.all()
                .forEach((key, api) -> response.apiKeys()
                        .add(new ApiVersionsResponseData.ApiVersion()
                                .setApiKey(key.id)
                                .setMinVersion(api.minVersion())
                                .setMaxVersion(api.maxVersion())));
        if (request.message(ApiVersionsRequest.class).hasUnsupportedRequestVersion()) {
            response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        }
        return CompletableFuture.completedFuture(new ApiVersionsResponse(response));
    }
}
