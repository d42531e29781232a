package io.daybook.proxy.http;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.http.ResumePoint.IdFormat;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Page;

/** Gives benchmarks access to the encoders of the HTTP API. */
public final class PageEncodingAccess {
    private final Page page;
    private final EventEncoder events;
    private final ResponseMemory memory = new ResponseMemory(
            new MemoryBudget("responses", 1 << 30, SystemClock.INSTANCE).newReservation(), EncodedSize::json);

    /** Prepares to encode {@code page}. */
    public PageEncodingAccess(Page page) {
        this.page = page;
        this.events = new EventEncoder(page.stream(), 0, IdFormat.FULL);
        memory.reservation().resize(memory.bytes(page.records()));
    }

    /** Encodes the page as one JSON document. */
    public Object json() {
        return PageFormat.body(MediaTypes.JSON, page, memory).join().slices();
    }

    /** Encodes the page as server-sent events. */
    public Object events() {
        return events.page(page, memory.reservation().bytes()).slices();
    }
}
