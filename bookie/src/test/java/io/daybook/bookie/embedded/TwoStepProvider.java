package io.daybook.bookie.embedded;

import io.daybook.base.seam.HostPort;
import io.daybook.bookie.access.AuthProvider;
import java.nio.charset.StandardCharsets;

/**
 * The authentication plug-in of the recorded exchanges. It expects the message {@code step1}, and then {@code step2}.
 */
public final class TwoStepProvider implements AuthProvider {
    static final String NAME = "TestAuthPlugin";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Exchange begin(HostPort peer) {
        return new Exchange() {
            private int step;

            @Override
            public Step next(byte[] message) {
                step++;
                if (!new String(message, StandardCharsets.US_ASCII).equals("step" + step)) {
                    return new Step.Refuse("it is out of step");
                }
                return step == 1
                        ? new Step.Ask("challenge".getBytes(StandardCharsets.US_ASCII))
                        : new Step.Accept("welcome".getBytes(StandardCharsets.US_ASCII), "user/test");
            }
        };
    }
}
