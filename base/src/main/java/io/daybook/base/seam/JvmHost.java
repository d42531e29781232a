package io.daybook.base.seam;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link Host} implementation for the running JVM. */
public final class JvmHost implements Host {
    private static final Logger LOG = LoggerFactory.getLogger(JvmHost.class);

    private final long bootId;
    private final long filesMax;
    private final IntConsumer onExit;

    private JvmHost(long bootId, long filesMax, IntConsumer onExit) {
        this.bootId = bootId;
        this.filesMax = filesMax;
        this.onExit = onExit;
    }

    /** Creates a host with a random boot id, whose {@link #exit} halts the JVM without running shutdown hooks. */
    public static JvmHost halting(Entropy entropy) {
        return calling(entropy, status -> Runtime.getRuntime().halt(status));
    }

    /** Creates a host whose {@link #exit} calls {@code onExit}, for a component that shares its process with others. */
    public static JvmHost calling(Entropy entropy, IntConsumer onExit) {
        return calling(entropy, filesLeft(), onExit);
    }

    /** Creates a host whose {@link #exit} calls {@code onExit}, and that may use {@code filesMax} file descriptors. */
    public static JvmHost calling(Entropy entropy, long filesMax, IntConsumer onExit) {
        byte[] bytes = new byte[Long.BYTES];
        entropy.nextBytes(bytes);
        long id = 0;
        for (byte b : bytes) {
            id = id << 8 | (b & 0xFF);
        }
        return new JvmHost(id, filesMax, onExit);
    }

    /** Returns how many more files this process may open ({@code ulimit -n}), or {@link Long#MAX_VALUE} if unknown. */
    public static long filesLeft() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? Math.max(0, system.getMaxFileDescriptorCount() - system.getOpenFileDescriptorCount())
                : Long.MAX_VALUE;
    }

    @Override
    public long filesMax() {
        return filesMax;
    }

    @Override
    public long bootId() {
        return bootId;
    }

    @Override
    public void exit(int status, String reason) {
        LOG.error("stopping with status {}: {}", status, reason);
        onExit.accept(status);
    }
}
