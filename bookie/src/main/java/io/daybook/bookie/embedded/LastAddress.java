package io.daybook.bookie.embedded;

import io.daybook.base.net.PortReservations;
import io.daybook.base.seam.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the address of an embedded server in a file next to its data, so that the server can use the same port
 * after a restart and its clients find it again.
 */
public final class LastAddress {
    private static final Logger LOG = LoggerFactory.getLogger(LastAddress.class);

    private final Path file;

    public LastAddress(Path file) {
        this.file = file;
    }

    /** Returns the recorded port, or 0 if there is none. */
    public int port() {
        try {
            return Files.exists(file)
                    ? HostPort.parse(Files.readString(file).strip()).port()
                    : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (IllegalArgumentException malformed) {
            LOG.warn("{} does not contain a valid address; choosing a free port", file);
            return 0;
        }
    }

    /** Returns the recorded port if it is still free, and otherwise 0, which selects any free port. */
    public int freePort() {
        int last = port();
        return last != 0 && PortReservations.isFree(last) ? last : 0;
    }

    /** Records {@code address}. An unchanged file is not rewritten, so that a restart works on a full disk. */
    public void save(HostPort address) {
        byte[] line = (address + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), line)) {
                Files.write(file, line);
            }
        } catch (IOException e) {
            LOG.warn("cannot record the address {} in {}; the next start may choose another port", address, file, e);
        }
    }
}
