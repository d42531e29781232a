package io.daybook.fuzz;

import java.util.ArrayList;
import java.util.List;

/**
 * The entry point for Jazzer, a coverage-guided fuzzer that keeps mutating the inputs that reach new branches. Run it
 * with {@code --target_class=io.daybook.fuzz.GuidedFuzz --target_args="CLASS NAME"}, where CLASS implements
 * {@link Targets} and NAME is one of its targets.
 */
public final class GuidedFuzz {
    private static final long FREE_HEAP_BYTES = 64 << 20;

    private static Target target;
    private static List<byte[]> ballast;

    private GuidedFuzz() {}

    public static void fuzzerInitialize(String[] arguments) throws ReflectiveOperationException {
        Targets targets =
                (Targets) Class.forName(arguments[0]).getDeclaredConstructor().newInstance();
        target = targets.all().stream()
                .filter(each -> each.name().equals(arguments[1]))
                .findFirst()
                .orElseThrow()
                .withInstrumentationAllowance();
        ballast = fill(FREE_HEAP_BYTES);
    }

    /**
     * Fills the heap until only {@code freeBytes} bytes remain for the decoder. A smaller heap is not an option,
     * because Jazzer needs more memory to start.
     */
    private static List<byte[]> fill(long freeBytes) {
        System.gc();
        Runtime heap = Runtime.getRuntime();
        List<byte[]> taken = new ArrayList<>();
        while (heap.maxMemory() - heap.totalMemory() + heap.freeMemory() > freeBytes) {
            taken.add(new byte[1 << 20]);
        }
        return taken;
    }

    public static void fuzzerTestOneInput(byte[] input) {
        Trial.runTimed(target, input, "guided by coverage");
    }
}
