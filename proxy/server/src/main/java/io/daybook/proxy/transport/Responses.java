package io.daybook.proxy.transport;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.ReadRecord;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** Builds responses that contain records, and ties their memory reservation to the lifetime of the request. */
public final class Responses {
    private Responses() {}

    /**
     * Creates the memory reservation for a response. It is released when the response is written or the client
     * disconnects.
     */
    public static ResponseMemory memory(
            ServiceRequestContext context, StreamService service, ToLongFunction<ReadRecord> encodedSize) {
        Reservation reservation = service.memory().responses().newReservation();
        context.log().whenComplete().thenRun(reservation::close);
        EventExecutor thread = context.eventLoop().withoutContext();
        return new ResponseMemory(
                reservation,
                encodedSize,
                () -> PageQueue.SHARED.awaitTurn(reservation.bytes(), reservation.isExpedited(), thread));
    }

    /** Resizes the reservation to the encoded size of the response, and starts watching the client for stalls. */
    public static void startSending(ServiceRequestContext context, ResponseMemory memory, long bytes) {
        memory.reservation().resize(bytes);
        StalledClients.watch(context, memory.reservation());
    }

    /** Returns a response that sends {@code body} at the client's pace, without a time limit. */
    public static HttpResponse of(
            ServiceRequestContext context, ResponseHeaders headers, ResponseBody body, ResponseMemory memory) {
        startSending(context, memory, body.size());
        List<HttpData> slices = body.slices();
        if (slices.size() <= 1) {
            return HttpResponse.of(headers, slices.isEmpty() ? HttpData.empty() : slices.get(0));
        }
        context.clearRequestTimeout();
        List<HttpObject> parts = new ArrayList<>(slices.size() + 1);
        parts.add(headers.toBuilder().contentLength(body.size()).build());
        parts.addAll(slices);
        return HttpResponse.of(parts.toArray(HttpObject[]::new))
                .peekData(slice -> StalledClients.watch(context, memory.reservation()));
    }
}
