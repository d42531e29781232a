package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;

/** Builds responses whose body is one JSON value. */
final class JsonResponses {
    private JsonResponses() {}

    static HttpResponse ok(JsonBytes.ValueWriter value) {
        return of(ResponseHeaders.builder(HttpStatus.OK), value);
    }

    static HttpResponse of(ResponseHeadersBuilder headers, JsonBytes.ValueWriter value) {
        return HttpResponse.of(
                headers.contentType(MediaType.JSON_UTF_8).build(), HttpData.wrap(JsonBytes.toLine(value)));
    }
}
