package io.daybook.base.seam;

import java.security.SecureRandom;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The production {@link Entropy}. {@link #nextBytes} is cryptographically secure and suitable for keys.
 * {@link #nextLong} is fast but not secure, and is suitable only for ids, load spreading and backoff jitter.
 */
public final class SecureEntropy implements Entropy {
    private final SecureRandom secure = new SecureRandom();

    @Override
    public long nextLong() {
        // This is called on hot paths, so it must not take a lock or make a system call.
        return ThreadLocalRandom.current().nextLong();
    }

    @Override
    public void nextBytes(byte[] into) {
        secure.nextBytes(into);
    }
}
