package io.daybook.s3;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.reactivestreams.Subscriber;
import software.amazon.awssdk.core.async.AsyncRequestBody;

/** The body of a put. It passes slices of the caller's arrays to the connection as fast as that accepts them. */
final class S3Upload implements AsyncRequestBody {
    // Netty copies each slice to direct memory.
    private static final int SLICE_BYTES = 64 * 1024;

    private final List<byte[]> parts;
    private final AsyncRequestBody slices;
    private final Runnable progress;

    S3Upload(List<byte[]> parts, Runnable progress) {
        this.parts = parts;
        this.progress = progress;
        List<ByteBuffer> buffers = new ArrayList<>();
        for (byte[] part : parts) {
            for (int at = 0; at < part.length; at += SLICE_BYTES) {
                buffers.add(ByteBuffer.wrap(part, at, Math.min(SLICE_BYTES, part.length - at))
                        .slice());
            }
        }
        this.slices = AsyncRequestBody.fromRemainingByteBuffersUnsafe(buffers.toArray(ByteBuffer[]::new));
    }

    /** Returns the value of the header {@code Content-MD5}, with which the store rejects a damaged body. */
    String md5() {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            parts.forEach(digest::update);
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this JVM lacks MD5, which uploads to S3 need", missing);
        }
    }

    @Override
    public Optional<Long> contentLength() {
        return slices.contentLength();
    }

    @Override
    public void subscribe(Subscriber<? super ByteBuffer> connection) {
        slices.map(slice -> {
                    progress.run();
                    return slice;
                })
                .subscribe(connection);
    }
}
