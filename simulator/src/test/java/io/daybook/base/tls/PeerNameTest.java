package io.daybook.base.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PeerNameTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            O=SPIRE,C=US    | spiffe://corp.example/ns/billing/sa/app | spiffe://corp.example/ns/billing/sa/app
            CN=app,O=corp   | spiffe://corp.example/app               | subject/app
            CN=a+CN=b       | spiffe://corp.example/app               |
            O=corp          | spiffe://corp.example/a https://b.example |
            O=corp          | system:serviceaccount:billing:app       |
            O=corp          | daybook://daybook/root/admin            |
            O=corp          | daybook://daybook/client/admin          | client/admin
            """)
    void identifiesACertificateWithoutACommonNameByItsOnlyUri(
            String subject, String uris, String identity, @TempDir Path directory) throws Exception {
        CertificateBuilder builder = new CertificateBuilder().subject(subject);
        for (String uri : uris.split(" ", -1)) {
            builder.addSanUriName(uri);
        }
        X509Certificate certificate = builder.buildIssuedBy(new TestAuthority(directory, "authority").bundle())
                .getCertificate();

        assertThat(PeerName.principal(certificate)).isEqualTo(identity);
        assertThat(String.valueOf(PeerName.identity(certificate))).doesNotContain("://");
        assertThat(PeerName.principalProblem(certificate) == null).isEqualTo(identity != null);
    }
}
