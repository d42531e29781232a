package io.daybook.proxy.token;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What a token says.
 *
 * @param id names this token, so that it can be revoked
 * @param principal who has it
 * @param audience for whom it is: others do not take it
 * @param issuedMillis when it was issued, ms since the epoch
 * @param endsMillis from when on it counts no more
 */
public record Token(String id, String principal, String audience, long issuedMillis, long endsMillis) {
    private static final int LENGTH_MAX = 4 << 10;
    private static final int WORD_LENGTH_MAX = 256;
    private static final long CLOCKS_APART_MILLIS = 60_000;
    private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();
    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    public Token {
        Check.argument(!principal.isBlank(), "a token is for somebody; name the principal");
        Check.argument(endsMillis > issuedMillis, "a token counts for some time; it would end before it is issued");
    }

    /** The token as it is sent, signed with {@code key}. */
    public Secret signed(TokenKey key) {
        String head = encode(json -> {
            json.writeStringField("alg", key.algorithm());
            json.writeStringField("typ", "JWT");
        });
        String body = encode(json -> {
            json.writeStringField("jti", id);
            json.writeStringField("sub", principal);
            json.writeStringField("aud", audience);
            json.writeNumberField("iat", issuedMillis / 1_000);
            json.writeNumberField("exp", endsMillis / 1_000);
        });
        String both = head + "." + body;
        return Secret.of(both + "." + ENCODER.encodeToString(key.sign(both.getBytes(StandardCharsets.US_ASCII))));
    }

    /**
     * Reads a token and believes it if one of {@code keys} has signed it for {@code audience}, and it counts now. Fails with Unauthenticated, which says why without showing the token.
     *
     * @param lifeMax longer ones are refused: what is stolen must not be of use for long
     */
    public static Token check(Secret text, List<TokenKey> keys, String audience, Duration lifeMax, long nowMillis) {
        String[] parts = text.reveal().split("\\.", -1);
        if (text.reveal().length() > LENGTH_MAX || parts.length != 3) {
            throw refused("it is no signed JSON web token");
        }
        Map<String, Object> head = decode(parts[0]);
        if (head.containsKey("crit")) {
            throw refused("it asks for something that is not known here");
        }
        byte[] data = (parts[0] + "." + parts[1]).getBytes(StandardCharsets.US_ASCII);
        byte[] signature = bytes(parts[2]);
        boolean genuine = false;
        for (TokenKey key : keys) { // each with its own algorithm, whatever the token would like
            genuine |= key.algorithm().equals(head.get("alg")) && key.verifies(data, signature);
        }
        if (!genuine) {
            throw refused("no key of this proxy has signed it");
        }
        Map<String, Object> body = decode(parts[1]);
        if (!(body.get("sub") instanceof String principal)
                || principal.isBlank()
                || principal.length() > WORD_LENGTH_MAX) {
            throw refused("it names nobody");
        }
        if (!(body.get("exp") instanceof Long ends) || !(body.get("iat") instanceof Long issued) || ends <= issued) {
            throw refused("it does not say from when until when it counts");
        }
        if (!audience.equals(body.get("aud"))
                && !(body.get("aud") instanceof List<?> many && many.contains(audience))) {
            throw refused("it is for others than %s".formatted(audience));
        }
        if (ends <= nowMillis / 1_000) {
            throw refused("it has ended");
        }
        long from = body.get("nbf") instanceof Long later ? Math.max(later, issued) : issued;
        if (from > (nowMillis + CLOCKS_APART_MILLIS) / 1_000) {
            throw refused("it does not count yet");
        }
        if (ends - issued > lifeMax.toSeconds()) {
            throw refused("it would count for longer than proxy.tokens.life-max");
        }
        String id = body.get("jti") instanceof String known && known.length() <= WORD_LENGTH_MAX ? known : "";
        return new Token(id, principal, audience, issued * 1_000, ends * 1_000);
    }

    private static StreamException refused(String why) {
        return new StreamException.Unauthenticated(
                Outcome.NOT_APPLIED, "the token is refused: %s; get a new one".formatted(why));
    }

    // ---- parts

    private interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    private static String encode(Fields fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(bytes)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        } catch (IOException impossible) { // memory does not fail
            throw new UncheckedIOException(impossible);
        }
        return ENCODER.encodeToString(bytes.toByteArray());
    }

    private static byte[] bytes(String part) {
        try {
            return Base64.getUrlDecoder().decode(part);
        } catch (IllegalArgumentException malformed) {
            throw refused("it is no signed JSON web token");
        }
    }

    /** Words, whole numbers and lists of words; other values count as not there. */
    private static Map<String, Object> decode(String part) {
        Map<String, Object> fields = new LinkedHashMap<>();
        try (JsonParser json = JSON.createParser(bytes(part))) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw refused("it is no signed JSON web token");
            }
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                switch (json.nextToken()) {
                    case VALUE_STRING -> fields.put(name, json.getText());
                    case VALUE_NUMBER_INT -> fields.put(name, json.getLongValue());
                    case START_ARRAY -> fields.put(name, words(json));
                    default -> json.skipChildren();
                }
            }
            if (json.currentToken() != JsonToken.END_OBJECT || json.nextToken() != null) {
                throw refused("it is no signed JSON web token");
            }
        } catch (IOException malformed) { // whose message quotes the token
            throw refused("it is no signed JSON web token");
        }
        return fields;
    }

    private static List<String> words(JsonParser json) throws IOException {
        List<String> words = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (json.currentToken() == JsonToken.VALUE_STRING) {
                words.add(json.getText());
            } else if (json.currentToken() == null) {
                throw refused("it is no signed JSON web token");
            } else {
                json.skipChildren();
            }
        }
        return words;
    }
}
