package io.daybook.admin;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves {@code /readyz}: status 200 if all readiness checks pass, and otherwise 503 with the reasons. */
final class ReadinessService implements HttpService {
    private final Map<String, Supplier<@Nullable String>> checks;

    /** @param checks the checks by name; each returns null if it passes, and otherwise the reason */
    ReadinessService(Map<String, Supplier<@Nullable String>> checks) {
        this.checks = new LinkedHashMap<>(checks);
    }

    private record Readiness(boolean ready, Map<String, CheckResult> checks) {}

    private record CheckResult(boolean ready, @Nullable String reason) {}

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        Map<String, CheckResult> results = new LinkedHashMap<>();
        checks.forEach((name, check) -> {
            String reason = check.get();
            results.put(name, new CheckResult(reason == null, reason));
        });
        boolean ready = results.values().stream().allMatch(CheckResult::ready);
        return AdminJson.response(
                ready ? HttpStatus.OK : HttpStatus.SERVICE_UNAVAILABLE, new Readiness(ready, results));
    }
}
