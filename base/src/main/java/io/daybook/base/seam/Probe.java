package io.daybook.base.seam;

import io.daybook.base.Internal;

/**
 * A simulation hook that Daybook no longer calls. It exists only because a method of an earlier release takes it as a
 * parameter. Pass {@link #NONE} where a probe is required.
 *
 * @hidden
 */
@Internal
public interface Probe {

    /** A probe that ignores all marks and always decides 0. */
    Probe NONE = new Probe() {
        @Override
        public void reached(Enum<?> mark) {}

        @Override
        public int decision(String id, int n) {
            return 0;
        }
    };

    /** Records that the code branch {@code mark} was taken. */
    void reached(Enum<?> mark);

    /** Chooses a number from 0 to {@code n - 1}, where 0 selects the normal behaviour. */
    int decision(String id, int n);
}
