package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Waits until Kafka's broker has applied all changes that its controller has acknowledged.
 *
 * <p>The broker applies changes in order, but describes a change before its logs and coordinators have seen it. The
 * barrier therefore changes a marker twice: once the second change is visible, everything up to the first is applied.
 */
final class MetadataBarrier {
    private static final String MARKER = "consumer.session.timeout.ms";
    private static final String UNUSED_GROUP = "barrier";
    private static final byte GROUP_RESOURCE = 32;

    private MetadataBarrier() {}

    static void await(ComparedBroker kafka) {
        for (String value : List.of("50001", "50002")) {
            var resource =
                    new AlterConfigsResource().setResourceType(GROUP_RESOURCE).setResourceName(UNUSED_GROUP);
            resource.configs().add(new AlterableConfig().setName(MARKER).setValue(value));
            var request = new IncrementalAlterConfigsRequestData();
            request.resources().add(resource);
            var response = kafka.call(request, 1, IncrementalAlterConfigsResponseData.class);
            Errors.forCode(response.responses().get(0).errorCode()).maybeThrow();
            Awaiting.until("Kafka applies its metadata", () -> value.equals(marker(kafka)));
        }
    }

    private static String marker(ComparedBroker kafka) {
        var request = new DescribeConfigsRequestData();
        request.resources()
                .add(new DescribeConfigsResource()
                        .setResourceType(GROUP_RESOURCE)
                        .setResourceName(UNUSED_GROUP)
                        .setConfigurationKeys(List.of(MARKER)));
        return kafka.call(request, 4, DescribeConfigsResponseData.class)
                .results()
                .get(0)
                .configs()
                .get(0)
                .value();
    }
}
