package io.daybook.sim;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The queue of scheduled events, ordered by time and then by {@link SimEvent#tieBreaker}. It is a binary heap in which
 * each event stores its index, so that any event can be removed quickly.
 */
final class SimQueue {
    private @Nullable SimEvent[] heap = new SimEvent[256];
    private int size;
    private int foreground;

    void add(SimEvent event) {
        if (size == heap.length) {
            heap = Arrays.copyOf(heap, size * 2);
        }
        if (!event.background) {
            foreground++;
        }
        siftUp(size++, event);
    }

    void remove(SimEvent event) {
        int index = event.heapIndex;
        if (index < 0) {
            return;
        }
        event.heapIndex = -1;
        if (!event.background) {
            foreground--;
        }
        SimEvent last = heap[--size];
        heap[size] = null;
        if (index < size) {
            siftDown(index, last);
            if (heap[index] == last) {
                siftUp(index, last);
            }
        }
    }

    @Nullable
    SimEvent first() {
        return heap[0];
    }

    /** Returns all scheduled events, in no particular order. */
    List<SimEvent> all() {
        return List.of(Arrays.copyOf(heap, size));
    }

    int size() {
        return size;
    }

    /** Returns the number of events that are not background events. The world is idle when this is 0. */
    int foreground() {
        return foreground;
    }

    private void siftUp(int from, SimEvent event) {
        int index = from;
        while (index > 0) {
            int parent = (index - 1) >>> 1;
            if (!before(event, heap[parent])) {
                break;
            }
            put(index, heap[parent]);
            index = parent;
        }
        put(index, event);
    }

    private void siftDown(int from, SimEvent event) {
        int index = from;
        while (true) {
            int child = 2 * index + 1;
            if (child >= size) {
                break;
            }
            if (child + 1 < size && before(heap[child + 1], heap[child])) {
                child++;
            }
            if (!before(heap[child], event)) {
                break;
            }
            put(index, heap[child]);
            index = child;
        }
        put(index, event);
    }

    private void put(int index, SimEvent event) {
        heap[index] = event;
        event.heapIndex = index;
    }

    private static boolean before(SimEvent a, SimEvent b) {
        return a.at != b.at ? a.at < b.at : a.tieBreaker < b.tieBreaker;
    }
}
