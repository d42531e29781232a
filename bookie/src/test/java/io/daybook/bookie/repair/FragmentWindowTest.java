package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FragmentWindowTest {
    private static final int SMALL_BYTES = 100;
    private static final int LARGE_BYTES = 5 << 20;

    private final FragmentWindow window = new FragmentWindow(0);

    @Test
    void isSmallUntilAnEntryHasBeenRead() {
        assertThat(window.size()).isEqualTo(CopyThrottle.INITIAL_WINDOW);

        window.onEntryRead(SMALL_BYTES);

        assertThat(window.size()).isGreaterThan(256);
    }

    @Test
    void staysSmallWhileLargeEntriesAlternateWithSmallOnes() {
        for (int i = 0; i < 100; i++) {
            window.onEntryRead(i % 5 == 0 ? LARGE_BYTES : SMALL_BYTES);
            assertThat(window.size()).isOne();
        }
    }

    @Test
    void staysSmallIfOnlyTheFirstEntriesOfALedgerAreSmall() {
        FragmentWindow mostlyLarge = new FragmentWindow(LARGE_BYTES);

        mostlyLarge.onEntryRead(SMALL_BYTES);

        assertThat(mostlyLarge.size()).isOne();
    }

    @Test
    void growsAgainAfterASingleLargeEntry() {
        window.onEntryRead(LARGE_BYTES);
        for (int i = 0; i < 200; i++) {
            window.onEntryRead(SMALL_BYTES);
        }

        assertThat(window.size()).isGreaterThan(256);
    }
}
