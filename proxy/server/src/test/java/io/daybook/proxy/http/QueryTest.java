package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueryTest {
    private static StartPosition start(String query) {
        return StartPositions.parse(Query.parse("/?" + query, Route.READ_RECORDS));
    }

    private static Duration waitOf(String value) {
        return Query.parse("/?wait=" + value, Route.READ_RECORDS).duration(Parameter.WAIT, Duration.ofMinutes(5));
    }

    @ParameterizedTest
    @ValueSource(strings = {"90000", "90s", "1m30s", "1min30s"})
    void readsWaitAsMillisecondsOrAsADuration(String value) {
        assertThat(waitOf(value)).hasSeconds(90);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-1", "300001", "5m1s", "-5s", "1.5s", "soon"})
    void rejectsAnInvalidWait(String value) {
        assertThatThrownBy(() -> waitOf(value))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageStartingWith("wait");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "offset=2",
                "start=2",
                "From=2",
                "form=2",
                "limt=2",
                "min_offset=2",
                "from[]=2",
                "from%5B0%5D=2",
                "ID=1",
                "expectedOffset=0",
                "retentionAge=7d",
                "prefix=a",
                "from=1&from=1",
                "from=1&last=1",
                "from=",
                "from=-1",
                "from=99999999999999999999",
                "last=x",
                "since=yesterday",
                "since=2026-01-31T12:00:00",
                "cursor=%FF"
            })
    void rejectsInapplicableParameters(String query) {
        assertThatThrownBy(() -> start(query)).isInstanceOf(StreamException.Invalid.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "_=1",
                "t=1&t=2",
                "ts=1",
                "v=3",
                "cb=1",
                "nocache",
                "experiment=1",
                "0.123",
                "utm_source=%FF",
                "&&"
            })
    void ignoresUnrelatedParameters(String query) {
        assertThat(start(query)).isEqualTo(StartPosition.head());
    }

    @ParameterizedTest
    @ValueSource(strings = {"expect", "exp", "expectOffset", "exp_off", "expectedVersion", "prod", "sequ"})
    void rejectsAbbreviatedAppendParameters(String name) {
        assertThatThrownBy(() -> Query.parse("/?" + name + "=1", Route.APPEND_RECORDS))
                .hasMessageContaining("'" + name + "'")
                .hasMessageContaining("expectedOffset");
    }

    @Test
    void rejectsTimeInSeconds() {
        assertThatThrownBy(() -> start("since=1798297458")).hasMessageContaining("send since=1798297458000");
        assertThat(start("since=0")).isEqualTo(StartPosition.time(Instant.EPOCH));
    }

    @Test
    void rejectsAllUnknownParametersOnIrreversibleRequests() {
        assertThatThrownBy(() -> Query.parse("/?idd=1", Route.RENAME_STREAM)).hasMessageContaining("'idd'");
        assertThatThrownBy(() -> Query.parse("/?unrelated=1", Route.DELETE_STREAM))
                .hasMessageContaining("accepts id");
    }

    @Test
    void parsesStartPositions() {
        assertThat(start("from=tail")).isEqualTo(StartPosition.tail());
        assertThat(start("from=7")).isEqualTo(StartPosition.offset(7));
        assertThat(start("last=7")).isEqualTo(StartPosition.last(7));
        assertThat(start("fromEventTime=1970-01-01T00:00:02Z")).isEqualTo(StartPosition.eventTime(2_000));
        assertThat(start("fromTxid=7")).isEqualTo(StartPosition.txid(7));
        assertThat(start("cursor=a;b+%C3%A9")).isEqualTo(StartPosition.cursor("a;b \u00e9"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1769860800000",
                "2026-01-31T12:00:00Z",
                "2026-01-31t12:00:00z",
                "2026-01-31T13:00:00%2B01:00",
                "2026-01-31T13:00:00+01:00",
                "2026-01-31%2007:00:00-05:00",
                "2026-01-31T11:59:59.9991Z"
            })
    void parsesTimes(String time) {
        assertThat(start("since=" + time)).isEqualTo(StartPosition.time(Instant.parse("2026-01-31T12:00:00Z")));
    }
}
