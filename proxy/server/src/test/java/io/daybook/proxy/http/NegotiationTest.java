package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NegotiationTest {
    private static String choose(Route route, String... accept) {
        try {
            return Negotiation.choose(List.of(accept), route.responseTypes());
        } catch (HttpProblem problem) {
            return problem.status().codeAsText();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                                                      | application/json
            */*                                                     | application/json
            application/json, text/plain, */*                       | application/json
            text/plain, application/json, application/*+json, */*   | text/plain
            */*, text/plain                                         | text/plain
            text/plain;q=0.1, application/json                      | application/json
            application/json;q=0.5, text/plain;Q=0.501              | text/plain
            application/json, text/event-stream;q=0                 | application/json
            text/event-stream;q=0, */*                              | application/json
            */*, application/json;q=0                               | application/x-ndjson
            text/*                                                  | text/plain
            text/*, text/plain;q=0.000                              | text/event-stream
            TEXT/Event-Stream                                       | text/event-stream
            text/plain ; charset="UTF-8"                            | text/plain
            text/plain;charset=latin1, application/json;q=0.1       | application/json
            text/plain;format=flowed, application/json;q=0.1        | application/json
            application/json;version=2                              | application/json
            text/html;note="a,text/plain,b", application/json;q=0.1 | application/json
            text/html,application/xml;q=0.9,*/*;q=0.8               | application/json
            text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2    | application/json
            application/xml                                         | application/json
            application/octet-stream                                | 406
            text/plainer                                            | application/json
            application/json;q=0                                    | 406
            */*;q=0                                                 | 406
            text/plain;charset=utf-16                               | 406
            text/plain;q=high                                       | 400
            """)
    void choosesTheFormatOfRecords(String accept, String expected) {
        assertThat(choose(Route.READ_RECORDS, accept)).isEqualTo(expected);
    }

    @Test
    void combinesSeveralHeaderLines() {
        assertThat(choose(Route.READ_RECORDS, "application/json;q=0.5", "text/plain"))
                .isEqualTo("text/plain");
    }

    @Test
    void acceptsAppendFromClientThatAcceptsOnlyText() {
        assertThat(choose(Route.APPEND_RECORDS, "text/plain")).isEqualTo("application/json");
        assertThat(choose(Route.APPEND_RECORDS, "text/plain, application/json;q=0"))
                .isEqualTo("406");
        assertThat(choose(Route.APPEND_RECORDS, "application/xml")).isEqualTo("application/json");
    }
}
