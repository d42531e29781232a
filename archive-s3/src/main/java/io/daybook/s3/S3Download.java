package io.daybook.s3;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.async.SdkPublisher;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Collects a response into one array, and fails unless it has exactly the requested range. Callers would take a short
 * result for the end of the object.
 *
 * <p>Thread safety: the SDK orders the calls of one attempt, and each attempt has its own state.
 */
final class S3Download implements AsyncResponseTransformer<GetObjectResponse, byte[]> {
    private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18})");

    private final long position;
    private final long last;
    private final Runnable progress;
    private volatile Attempt attempt = new Attempt();

    S3Download(long position, int lengthMax, Runnable progress) {
        this.position = position;
        this.last = position + Math.min(lengthMax - 1, Long.MAX_VALUE - position);
        this.progress = progress;
    }

    /** Returns the value of the header {@code Range}. */
    String range() {
        return "bytes=" + position + "-" + last;
    }

    @Override
    public CompletableFuture<byte[]> prepare() {
        attempt = new Attempt();
        return attempt.result;
    }

    @Override
    public void onResponse(GetObjectResponse response) {
        progress.run();
        long length = validLength(response);
        if (length < 0) {
            attempt.onError(SdkClientException.create("HTTP %d, but not with the requested range %s"
                    .formatted(response.sdkHttpResponse().statusCode(), range())));
        } else {
            attempt.bytes = ByteBuffer.allocate((int) length);
        }
    }

    @Override
    public void onStream(SdkPublisher<ByteBuffer> body) {
        body.subscribe(attempt);
    }

    @Override
    public void exceptionOccurred(Throwable failure) {
        attempt.onError(failure);
    }

    /** Returns the length of the body, or a negative number if the response is not for the requested range. */
    private long validLength(GetObjectResponse response) {
        if (response.contentRange() == null) {
            // A store may send the whole object if the range covers it.
            Long length = response.contentLength();
            boolean whole = response.sdkHttpResponse().statusCode() == 200 && response.eTag() != null;
            return whole && length != null && (length == 0 || (position == 0 && length <= last + 1)) ? length : -1;
        }
        Matcher range = CONTENT_RANGE.matcher(response.contentRange());
        if (!range.matches()) {
            return -1;
        }
        long expectedLast = Math.min(last, Long.parseLong(range.group(3)) - 1);
        return Long.parseLong(range.group(1)) == position && Long.parseLong(range.group(2)) == expectedLast
                ? expectedLast - position + 1
                : -1;
    }

    private final class Attempt implements Subscriber<ByteBuffer> {
        final CompletableFuture<byte[]> result = new CompletableFuture<>();
        ByteBuffer bytes = ByteBuffer.allocate(0);

        @Override
        public void onSubscribe(Subscription subscription) {
            result.whenComplete((value, failure) -> {
                if (failure != null) {
                    subscription.cancel();
                }
            });
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(ByteBuffer chunk) {
            progress.run();
            if (chunk.remaining() > bytes.remaining()) {
                onError(SdkClientException.create("the response is longer than its range"));
            } else {
                bytes.put(chunk);
            }
        }

        @Override
        public void onError(Throwable failure) {
            result.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {
            if (bytes.hasRemaining()) {
                onError(SdkClientException.create(
                        "the response ended after %d of %d bytes".formatted(bytes.position(), bytes.capacity())));
            } else {
                result.complete(bytes.array());
            }
        }
    }
}
