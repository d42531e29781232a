package io.daybook.benchmarks.micro;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Limits the time of each hot path. A limit is a multiple of the time for one checksum of 1 KiB, which is measured on
 * the same thread, alternating with the hot paths. Each limit is about three times the usual value.
 */
@Tag("benchmark")
final class HotPathSpeedTest {
    private static Map<String, HotPaths.Cost> costs = Map.of();

    @BeforeAll
    static void measure() throws Exception {
        costs = HotPaths.measureInAnotherJvm(10_000);
    }

    @ParameterizedTest
    @CsvSource({
        "v2-add-encode, 8",
        "v2-add-decode, 5",
        "v2-response-encode, 8",
        "v2-response-decode, 3",
        "v3-add-encode, 14",
        "v3-add-decode, 14",
        "v3-response-encode, 14",
        "v3-response-decode, 9",
        "group-add-decode, 1",
        "group-response-encode, 0.5",
        "group-response-decode, 0.5",
        "pack, 12",
        "unpack, 10",
        "append-window, 6",
        "append-window-group, 5",
        "journal, 12",
        "journal-group, 10",
        "write-cache-put, 6",
        "batch-encode, 2",
        "batch-decode, 5",
        "stream-append, 24"
    })
    void staysWithinTimeLimit(String path, double times) {
        assertThat(inChecksums(path)).isLessThanOrEqualTo(times);
    }

    @Test
    void v3IsAtMostAFewTimesSlowerThanV2() {
        assertThat(costs.get("v3-add-decode").nanos()
                        / costs.get("v2-add-decode").nanos())
                .isLessThanOrEqualTo(10);
        assertThat(costs.get("v3-add-encode").nanos()
                        / costs.get("v2-add-encode").nanos())
                .isLessThanOrEqualTo(6);
    }

    @Test
    void detectsTwentyExtraChecksums() {
        assertThat(inChecksums("planted-checksums")).isGreaterThan(14);
    }

    private static double inChecksums(String path) {
        return costs.get(path).nanos() / costs.get("crc32c").nanos();
    }
}
