package io.daybook.fuzz;

import java.util.ArrayList;
import java.util.List;

/**
 * What Jazzer calls: {@code --target_class=io.daybook.fuzz.GuidedFuzz --target_args="CLASS NAME"}, where CLASS is a {@link Targets} and NAME one of its
 * targets. Jazzer sees which branches an input takes, and goes on from those that take new ones.
 */
public final class GuidedFuzz {
    private static final long ROOM_BYTES = 64 << 20;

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
                .underHooks();
        ballast = fill(ROOM_BYTES);
    }

    /** Takes so much of the heap that {@code room} bytes are left to the decoder: Jazzer itself needs more than that to start. */
    private static List<byte[]> fill(long room) {
        System.gc();
        Runtime heap = Runtime.getRuntime();
        List<byte[]> taken = new ArrayList<>();
        while (heap.maxMemory() - heap.totalMemory() + heap.freeMemory() > room) {
            taken.add(new byte[1 << 20]);
        }
        return taken;
    }

    public static void fuzzerTestOneInput(byte[] input) {
        Trial.runTimed(target, input, "guided by coverage");
    }
}
