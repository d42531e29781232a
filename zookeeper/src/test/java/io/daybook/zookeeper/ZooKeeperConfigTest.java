package io.daybook.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigTree;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ZooKeeperConfigTest {

    private static ConfigTree tree(String settings) {
        return ConfigTree.of(
                "test",
                Arrays.stream(settings.split(" "))
                        .map(setting -> setting.split("=", 2))
                        .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1])));
    }

    @Test
    void readsMembersWithAndWithoutPorts() {
        ConfigTree tree = tree("id=2 servers=1=zk1,2=[fd00::2]:1:2,3=10.0.0.3 bind=:: unsafe-plaintext=true");

        ZooKeeperConfig config = ZooKeeperConfig.from(tree);

        assertThat(tree.problems()).isEmpty();
        assertThat(config.advertisedHost()).isEqualTo("fd00::2");
        assertThat(config.servers())
                .containsExactly(
                        new MemberAddress(1, "zk1", 2888, 3888),
                        new MemberAddress(2, "fd00::2", 1, 2),
                        new MemberAddress(3, "10.0.0.3", 2888, 3888));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "bind=0.0.0.0 | could read and change all metadata",
                "bind=zk1:2181 | without a port",
                "bind=0.0.0.0 tls.certificate=c tls.authorities=a tls.migration=accept | must be true until",
                "tls.authorities=a | although other TLS settings are given",
                "tls.certificate=c | CA certificates",
                "admin.tls=true | needs the server's certificate",
                "admin.port=http | must be a port number",
                "id=1 | zookeeper.servers is empty",
                "servers=1=a,2=b,3=c | one of [1, 2, 3]",
                "id=1 servers=1=a,2=b,3=c | the other members cannot reach",
                "id=1 servers=1=a,2=b | has two members",
                "id=1 servers=1=a,1=b,3=c | has the id 1 twice",
                "id=1 servers=1=a,2=a,3=c | a:2888 is used twice",
                "id=1 servers=1=a:2181:3888 | a:2181 is used twice",
                "id=1 servers=1=0.0.0.0 | zookeeper.bind sets the address",
                "id=1 servers=256=a | from 1 to 255",
                "id=1 servers=1=a:0:1 | from 1 to 65535",
                "id=1 servers=1=a:2888 | not of the form"
            })
    void reportsInvalidSettings(String settings, String problem) {
        ConfigTree tree = tree(settings);

        ZooKeeperConfig.from(tree);

        assertThat(tree.problems()).anyMatch(each -> each.contains(problem));
    }
}
