package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.HostPort;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class MetadataUriTest {

    @Test
    void parsesServersLayoutAndRoot() {
        MetadataUri uri = MetadataUri.parse("zk+hierarchical://zk1:2182;zk2,[::1]:2183,[::1]/a/b/ledgers");

        assertThat(uri.servers())
                .containsExactly(
                        new HostPort("zk1", 2182),
                        new HostPort("zk2", MetadataUri.DEFAULT_PORT),
                        new HostPort("::1", 2183),
                        new HostPort("::1", MetadataUri.DEFAULT_PORT));
        assertThat(uri.tree()).isEqualTo(LedgerTree.HIERARCHICAL);
        assertThat(uri.root()).isEqualTo("/a/b/ledgers");
        assertThat(uri.connectString()).isEqualTo("zk1:2182,zk2:2181,[::1]:2183,[::1]:2181");
        assertThat(uri).hasToString("zk+hierarchical://zk1:2182,zk2:2181,[::1]:2183,[::1]:2181/a/b/ledgers");
        assertThat(MetadataUri.parse(uri.toString())).isEqualTo(uri);
    }

    @Test
    void acceptsUriWithoutLayout() {
        assertThat(MetadataUri.parse("zk://h:1/ledgers").tree()).isNull();
        assertThat(MetadataUri.parse("ZK+null://h:1/ledgers").tree()).isNull();
        assertThat(MetadataUri.parse("zk+LongHierarchical://h:1/ledgers").tree())
                .isEqualTo(LedgerTree.LONG_HIERARCHICAL);
        assertThat(MetadataUri.parse("zk+flat://h:1/ledgers").tree()).isEqualTo(LedgerTree.FLAT);
    }

    @Test
    void parsesTheCredentialsFile() {
        MetadataUri uri = MetadataUri.parse("zk://h:1/ledgers?credentials=/etc/daybook/zookeeper");

        assertThat(uri.root()).isEqualTo("/ledgers");
        assertThat(uri.credentials()).isEqualTo(Path.of("/etc/daybook/zookeeper"));
        assertThat(MetadataUri.parse(uri.toString())).isEqualTo(uri);
    }

    @Test
    void errorsDescribeTheInvalidPart() {
        assertInvalid("zk://h:1/ledgers?credentials=", "the file name is missing");
        assertInvalid("zk://h:1/ledgers?password=x", "cannot be part");
        assertInvalid("127.0.0.1:2181/ledgers", "not of the form");
        assertInvalid("etcd://h:1/ledgers", "'etcd'");
        assertInvalid("zk+ms://h:1/ledgers", "'ms' is not a ledger layout");
        assertInvalid("zk+legacyhierarchical://h:1/ledgers", "is not a ledger layout");
        assertInvalid("zk://h:1", "root is missing");
        assertInvalid("zk://h:1/", "root is missing");
        assertInvalid("zk://h:1/ledgers/", "must not end with a slash");
        assertInvalid("zk://h:1//ledgers", "cannot be part");
        assertInvalid("zk://h:1/a/../b", "'..' cannot be part");
        assertInvalid("zk:///ledgers", "server ''");
        assertInvalid("zk://h:/ledgers", "server 'h:'");
        assertInvalid("zk://h:x/ledgers", "server 'h:x'");
        assertInvalid("zk://h:70000/ledgers", "server 'h:70000'");
        assertInvalid("zk://h:1,,h:2/ledgers", "server ''");
        assertInvalid("zk://h:1, h:2/ledgers", "server ' h:2'");
        assertInvalid("zk://[[::1]]/ledgers", "server '[[::1]]'");
    }

    private static void assertInvalid(String text, String expectedMessage) {
        assertThatThrownBy(() -> MetadataUri.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(text)
                .hasMessageContaining(expectedMessage);
    }

    @Test
    void pointsToTheProxyOptionForAProxyAddress() {
        assertThatThrownBy(() -> MetadataUri.parse("daybook://127.0.0.1:3180"))
                .hasMessageContaining("--proxy HOST:PORT");
    }
}
