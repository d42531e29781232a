package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.identity.Cookie;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.NotEmpty;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

final class CookieTest {

    @Test
    void encodingMatchesBookKeeper() {
        for (Map<String, Object> vector : Vectors.of("cookies", "vectors")) {
            byte[] data = Vectors.hex(vector.get("dataHex"));
            Cookie expectedCookie = fromFields(vector);
            if (!(boolean) vector.get("reparsesToEqualCookie")) {
                assertThatThrownBy(() -> Cookie.decode(data)).isInstanceOf(MalformedMetadataException.class);
                continue;
            }

            assertThat(Cookie.decode(data)).as((String) vector.get("name")).isEqualTo(expectedCookie);
            assertThat(expectedCookie.encode()).as((String) vector.get("name")).isEqualTo(data);
        }
    }

    @Test
    void acceptsAndRejectsTheSameCookiesAsBookKeeper() {
        for (Map<String, Object> input : Vectors.of("cookies", "parserBehaviour")) {
            byte[] data = ((String) input.get("dataText")).getBytes(StandardCharsets.UTF_8);
            String name = (String) input.get("name");
            if (!(boolean) input.get("accepted")) {
                assertThatThrownBy(() -> Cookie.decode(data)).as(name).isInstanceOf(MalformedMetadataException.class);
            } else if (name.equals("v3-lines")) {
                // BookKeeper would rewrite a version 3 cookie with the version number 5, and then fail to read
                // it.
                assertThat(Cookie.decode(Cookie.decode(data).encode())).isEqualTo(Cookie.decode(data));
            } else {
                assertThat(new String(Cookie.decode(data).encode(), StandardCharsets.UTF_8))
                        .as(name)
                        .isEqualTo(input.get("reprintedByStock"));
            }
        }
    }

    @Test
    void roundTripsCookiesOfBookKeeperCluster() {
        int cookies = 0;
        for (Map<String, Object> node : Vectors.of("znode-tree", "nodes")) {
            if (((String) node.get("path")).startsWith("/ledgers/cookies/")) {
                byte[] data = Vectors.hex(node.get("dataHex"));
                assertThat(Cookie.decode(data).encode()).isEqualTo(data);
                cookies++;
            }
        }
        assertThat(cookies).isEqualTo(4);
    }

    @Test
    void describesEachDifferingField() {
        Cookie configured = new Cookie(new BookieId("a:1"), List.of("/j"), List.of("/l"), "i1", null);

        assertThat(configured.differences(configured)).isEmpty();
        assertThat(configured.differences(
                        new Cookie(configured.bookie(), List.of("/k"), List.of("/m", "/n"), "i1", List.of("/o"))))
                .as("directories that have moved")
                .isEmpty();
        assertThat(configured.differences(new Cookie(new BookieId("b:1"), List.of("/j"), List.of("/m"), "i2", null)))
                .anyMatch(text -> text.contains("bookie id is a:1 here but b:1 there"))
                .anyMatch(text -> text.contains("instance id is i1 here but i2 there"))
                .hasSize(2);
    }

    @Property(tries = 200)
    void roundTrips(@ForAll @Size(min = 1, max = 4) List<@NotEmpty String> names) {
        List<String> dirs =
                names.stream().map(name -> "/" + name.replaceAll("[,\t]", "")).toList();
        Cookie cookie = new Cookie(new BookieId("b-1:3181"), dirs, dirs, "instance", dirs);

        assertThat(Cookie.decode(cookie.encode())).isEqualTo(cookie);
    }

    private static Cookie fromFields(Map<String, Object> vector) {
        Object index = vector.get("indexDirs");
        return new Cookie(
                new BookieId((String) vector.get("bookieId")),
                List.of(((String) vector.get("journalDirs")).split(",")),
                Vectors.strings(vector.get("ledgerDirs")),
                (String) vector.get("instanceId"),
                index == null ? null : Vectors.strings(index));
    }
}
