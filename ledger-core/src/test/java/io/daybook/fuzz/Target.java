package io.daybook.fuzz;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An immutable description of a decoder to fuzz: its sample inputs, the exceptions that it may throw, and its memory
 * limit.
 *
 * <p>Regression inputs are kept in the test resource {@code fuzz/NAME.txt} and are run first. Each line has a
 * description, a space, and the input in Base64.
 */
public final class Target {
    /** The allocation allowed for any input, which covers error messages and one-time initialization. */
    private static final long BYTES_FIXED = 1 << 20;

    /**
     * The additional allocation allowed per input byte. It is generous because parsers split text into tokens, and most
     * targets also encode the result and decode it again.
     */
    private static final long BYTES_PER_BYTE = 512;

    /** Decodes a whole input and validates the result where possible. An {@code AssertionError} indicates a defect. */
    public interface Decoder {
        void decode(byte[] input) throws Exception;
    }

    private final String name;
    private final Decoder decoder;
    private final List<byte[]> samples;
    private final List<Class<? extends Throwable>> rejections;
    private final @Nullable UnaryOperator<byte[]> sealed;
    private final long allocatedMax;

    private Target(
            String name,
            Decoder decoder,
            List<byte[]> samples,
            List<Class<? extends Throwable>> rejections,
            @Nullable UnaryOperator<byte[]> sealed,
            long allocatedMax) {
        this.name = name;
        this.decoder = decoder;
        this.samples = List.copyOf(samples);
        this.rejections = List.copyOf(rejections);
        this.sealed = sealed;
        this.allocatedMax = allocatedMax;
    }

    /** Creates a target whose decoder may reject an input only by throwing {@code rejection}. */
    public static Target of(String name, Decoder decoder, Class<? extends Throwable> rejection, List<byte[]> samples) {
        return new Target(name, decoder, samples, List.of(rejection), null, BYTES_FIXED);
    }

    /** Creates a target whose decoder must not throw for any input. */
    public static Target of(String name, Decoder decoder, List<byte[]> samples) {
        return new Target(name, decoder, samples, List.of(), null, BYTES_FIXED);
    }

    /** Returns a copy that also allows the exception type {@code other}. */
    public Target orRefusedWith(Class<? extends Throwable> other) {
        List<Class<? extends Throwable>> all = new ArrayList<>(rejections);
        all.add(other);
        return new Target(name, decoder, samples, all, sealed, allocatedMax);
    }

    /**
     * Returns a copy for a format with checksums. {@code seal} recomputes the checksums of an input, in place or in a
     * copy, so that mutated bytes reach the code behind the checksum verification.
     */
    public Target sealedBy(UnaryOperator<byte[]> seal) {
        return new Target(name, decoder, samples, rejections, seal, allocatedMax);
    }

    /** Returns a copy that may allocate {@code bytes} bytes for any input, instead of the default of 1 MiB. */
    public Target allocatingUpTo(long bytes) {
        return new Target(name, decoder, samples, rejections, sealed, bytes);
    }

    /**
     * Returns a copy with a higher memory limit for coverage-guided runs, because Jazzer's instrumentation allocates on
     * the decoder's thread.
     */
    Target withInstrumentationAllowance() {
        return allocatingUpTo(allocatedMax + (16 << 20));
    }

    public String name() {
        return name;
    }

    List<byte[]> samples() {
        return samples;
    }

    /** Returns a copy of {@code input} with correct checksums, or null if the format has no checksums. */
    byte @Nullable [] seal(byte[] input) {
        return sealed == null ? null : sealed.apply(input.clone());
    }

    /** Returns the maximum number of bytes that decoding {@code input} may allocate. */
    long allocatedMax(byte[] input) {
        return allocatedMax + BYTES_PER_BYTE * input.length;
    }

    /**
     * Decodes {@code input}. Returns null if it was accepted, or the exception if it was rejected with an allowed type.
     * Any other exception is thrown.
     */
    @Nullable
    Throwable outcome(byte[] input) throws Throwable {
        try {
            decoder.decode(input);
            return null;
        } catch (Throwable thrown) {
            for (Class<? extends Throwable> rejection : rejections) {
                if (rejection.isInstance(thrown)) {
                    return thrown;
                }
            }
            throw thrown;
        }
    }

    /** Returns the regression inputs from {@code fuzz/NAME.txt}. */
    List<byte[]> regressions() {
        List<byte[]> inputs = new ArrayList<>();
        try (InputStream file = Target.class.getResourceAsStream("/fuzz/" + name + ".txt")) {
            if (file != null) {
                BufferedReader lines = new BufferedReader(new InputStreamReader(file, StandardCharsets.UTF_8));
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    inputs.add(Base64.getDecoder().decode(line.substring(line.lastIndexOf(' ') + 1)));
                }
            }
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
        return inputs;
    }

    @Override
    public String toString() {
        return name;
    }
}
