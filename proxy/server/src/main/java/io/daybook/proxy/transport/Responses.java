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
import io.netty.buffer.Unpooled;
import java.util.function.ToLongFunction;

/** Builds responses that contain records, and ties their memory reservation to the lifetime of the request. */
public final class Responses {
    private static final int SLICE_BYTES = 64 << 10;

    private Responses() {}

    /**
     * Creates the memory reservation for a response. It is released when the response is written or the client
     * disconnects.
     */
    public static ResponseMemory memory(
            ServiceRequestContext context, StreamService service, ToLongFunction<ReadRecord> encodedSize) {
        Reservation reservation = service.memory().responses().newReservation();
        context.log().whenComplete().thenRun(reservation::close);
        return new ResponseMemory(reservation, encodedSize);
    }

    /** Resizes the reservation to the encoded size of the response, and starts watching the client for stalls. */
    public static void startSending(ServiceRequestContext context, ResponseMemory memory, long bytes) {
        memory.reservation().resize(bytes);
        StalledClients.watch(context, memory.reservation());
    }

    /** Returns a response that sends {@code body} at the client's pace, without a time limit. */
    public static HttpResponse of(
            ServiceRequestContext context, ResponseHeaders headers, byte[] body, ResponseMemory memory) {
        startSending(context, memory, body.length);
        if (body.length <= SLICE_BYTES) {
            return HttpResponse.of(headers, HttpData.wrap(body));
        }
        context.clearRequestTimeout();
        HttpData[] slices = slices(body);
        HttpObject[] parts = new HttpObject[slices.length + 1];
        parts[0] = headers.toBuilder().contentLength(body.length).build();
        System.arraycopy(slices, 0, parts, 1, slices.length);
        return HttpResponse.of(parts).peekData(slice -> StalledClients.watch(context, memory.reservation()));
    }

    /**
     * Splits data without copying it. The connection copies one slice at a time to direct memory, and each written
     * slice shows that the client is making progress.
     */
    public static HttpData[] slices(byte[] data) {
        HttpData[] slices = new HttpData[(data.length + SLICE_BYTES - 1) / SLICE_BYTES];
        for (int i = 0; i < slices.length; i++) {
            int from = i * SLICE_BYTES;
            slices[i] = HttpData.wrap(Unpooled.wrappedBuffer(data, from, Math.min(SLICE_BYTES, data.length - from)));
        }
        return slices;
    }
}
