package io.daybook.benchmarks.micro;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bounds the bytes that each hot path allocates per operation. Each bound is about three times the usual value. */
final class HotPathTest {
    private static Map<String, HotPaths.Cost> costs = Map.of();

    @BeforeAll
    static void measure() throws Exception {
        costs = HotPaths.measureInAnotherJvm(1_000);
    }

    @ParameterizedTest
    @CsvSource({
        "v2-add-encode, 32",
        "v2-add-decode, 96",
        "v2-response-encode, 64",
        "v2-response-decode, 128",
        "v3-add-encode, 96",
        "v3-add-decode, 160",
        "v3-response-encode, 128",
        "v3-response-decode, 128",
        "group-add-decode, 8",
        "group-response-encode, 8",
        "group-response-decode, 8",
        "pack, 32",
        "unpack, 320",
        "append-window, 96",
        "append-window-group, 64",
        "journal, 128",
        "journal-group, 16",
        "write-cache-put, 64",
        "batch-encode, 16",
        "batch-decode, 420",
        "stream-append, 900"
    })
    void allocatesAtMost(String path, double bytes) {
        assertThat(costs.get(path).bytes()).isLessThanOrEqualTo(bytes);
    }

    @Test
    void detectsAnExtraCopyOfEachEntry() {
        assertThat(costs.get("planted-copy").bytes()).isGreaterThan(160);
    }
}
