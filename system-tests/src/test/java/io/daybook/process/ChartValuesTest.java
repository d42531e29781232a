package io.daybook.process;

import static io.daybook.process.RenderedChart.CERT_MANAGER;
import static io.daybook.process.RenderedChart.EXTERNAL;
import static io.daybook.process.RenderedChart.PLAINTEXT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks how the Helm chart applies and rejects values. */
@Tag("deploy")
class ChartValuesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "image=daybook:1 | tls.certManager.enabled=true",
                "tls.secrets.bookie=b | in tls.secrets.zookeeper, tls.secrets.proxy,",
                "tls.certManager.enabled=true,credentials.secret=c | set tokens.secret",
                "tls.certManager.enabled=true,tokens.secret=t | set credentials.secret",
                CERT_MANAGER + "," + PLAINTEXT + " | remove one of them",
                PLAINTEXT + ",bookie.settings.unsafe-plaintext=false | needs TLS",
                PLAINTEXT + ",proxy.settings.admin.port=9090 | need the default ports",
                PLAINTEXT + ",proxy.settings.kafka.port=9093 | use the value proxy.kafka",
                PLAINTEXT + ",proxy.kafkaExternal.domain=kafka.example | needs TLS",
                CERT_MANAGER + ",proxy.kafkaExternal.sourceRanges[0]=10.0.0.0/8 | without a domain",
                CERT_MANAGER + ",proxy.settings.kafka.external.port=9094 | set proxy.kafkaExternal.domain",
                PLAINTEXT + ",bookie.settings.id=b1 | for each pod",
                PLAINTEXT + ",bookie.zoneAware=true,bookie.settings.labels=zone=a | remove the zone",
                PLAINTEXT + ",bookie.zoneAware=true,client.settings.zone=a | remove the zone",
                PLAINTEXT + ",externalZooKeeper.tlsSecret=s | applies only if",
                PLAINTEXT + ",archive.serviceAccount.annotations.role=r | archive.serviceAccount.create=true",
                PLAINTEXT + ",zookeeper.replicas=2 | replicas",
                PLAINTEXT + ",janitor.replicas=0 | replicas",
                PLAINTEXT + ",bookie.replica=4 | replica"
            })
    void rejectsMissingAndContradictoryValues(String values, String message) throws Exception {
        assertThat(RenderedChart.template(values).failed()).contains(message);
    }

    @Test
    void rendersNoPlaintextFloatingTagOrSubPath() throws Exception {
        assertThat(RenderedChart.of(CERT_MANAGER, "backup.claim=backups").toString())
                .doesNotContainIgnoringCase("plaintext")
                .doesNotContain(":latest", "subPath", "\"HTTP\"");
    }

    @Test
    void appliesPodOptionsToEveryPod() throws Exception {
        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "backup.claim=backups,imagePullSecrets[0].name=registry");

        assertThat(chart.all("StatefulSet", "Deployment", "CronJob")).hasSize(6).allSatisfy(workload -> {
            JsonNode pod = workload.findValue("template").get("spec");
            assertThat(pod.at("/imagePullSecrets/0/name").asText()).isEqualTo("registry");
            assertThat(pod.get("enableServiceLinks")).hasToString("false");
        });
    }

    @Test
    void opensTheKafkaPortUnlessItIsTurnedOff() throws Exception {
        RenderedChart chart = RenderedChart.of(CERT_MANAGER);

        assertThat(chart.named("try-proxy", "Service").toString()).contains("9092");
        assertThat(chart.named("try-proxy", "StatefulSet").toString()).contains("9092");
        assertThat(chart.all("ConfigMap").toString()).contains("port: 9092");
        assertThat(RenderedChart.of(CERT_MANAGER, "proxy.kafka=false").toString())
                .doesNotContain("port: 9092", ":9092");
    }

    @Test
    void givesEachProxyAnExternalKafkaAddressOnlyOnRequest() throws Exception {
        assertThat(RenderedChart.of(CERT_MANAGER).toString()).doesNotContain("LoadBalancer", "9094");

        RenderedChart chart = RenderedChart.of(
                CERT_MANAGER,
                "proxy.kafkaExternal.domain=kafka.example,proxy.kafkaExternal.sourceRanges[0]=10.0.0.0/8");

        for (String pod : new String[] {"try-proxy-0", "try-proxy-1"}) {
            JsonNode service = chart.named(pod + "-external", "Service");
            assertThat(service.at("/spec/selector").toString()).contains(pod);
            assertThat(service.toString()).contains(pod + ".kafka.example", "10.0.0.0/8");
        }
        assertThat(chart.named("try-proxy", "StatefulSet").toString()).contains("$(POD).kafka.example:9094");
        assertThat(chart.named("try-proxy", "Certificate").toString()).contains("*.kafka.example");
        assertThat(chart.all("NetworkPolicy").toString()).contains("kafka-external");
    }

    @Test
    void keepsTheJournalOnTheDataVolumeIfItHasNoSize() throws Exception {
        assertThat(RenderedChart.of(CERT_MANAGER)
                        .named("try-bookie", "StatefulSet")
                        .at("/spec/volumeClaimTemplates"))
                .hasSize(2);

        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "bookie.journal=");

        assertThat(chart.named("try-bookie", "StatefulSet").at("/spec/volumeClaimTemplates"))
                .hasSize(1);
        assertThat(chart.toString())
                .contains("/var/lib/daybook/data/journal")
                .doesNotContain("/var/lib/daybook/journal");
    }

    @Test
    void spreadsCopiesOverZonesOnlyOnRequest() throws Exception {
        assertThat(RenderedChart.of(CERT_MANAGER).toString()).doesNotContain("ZONE", "zone-aware", "topologySpread");

        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "bookie.zoneAware=true,bookie.settings.labels=weight=2");

        JsonNode pod = chart.named("try-bookie", "StatefulSet").at("/spec/template/spec");
        // Kubernetes expands only the variables that are defined earlier in the list.
        assertThat(pod.at("/containers/0/env").toString())
                .containsSubsequence(
                        "\"ZONE\"",
                        "metadata.labels['topology.kubernetes.io/zone']",
                        "\"DAYBOOK_BOOKIE_LABELS\",\"value\":\"zone=$(ZONE),weight=2\"");
        assertThat(pod.at("/initContainers/0/env").toString()).contains("\"ZONE\"");
        assertThat(pod.at("/topologySpreadConstraints/0/topologyKey").asText())
                .isEqualTo("topology.kubernetes.io/zone");
        JsonNode files = chart.named("try-settings", "ConfigMap").get("data");
        assertThat(files.get("bookie.yaml").asText()).contains("spread: true");
        assertThat(files.get("proxy.yaml").asText()).contains("policy: zone-aware");
        assertThat(files.get("janitor.yaml").asText()).contains("policy: zone-aware");
    }

    @Test
    void givesProxiesAndJanitorsTheirZone() throws Exception {
        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "bookie.zoneAware=true");

        assertThat(List.of(chart.named("try-proxy", "StatefulSet"), chart.named("try-janitor", "Deployment")))
                .allSatisfy(workload -> assertThat(workload.at("/spec/template/spec/containers/0/env")
                                .toString())
                        .containsSubsequence("\"ZONE\"", "\"DAYBOOK_CLIENT_ZONE\",\"value\":\"$(ZONE)\""));
    }

    @Test
    void letsSettingsOverrideTheZoneDefaults() throws Exception {
        RenderedChart chart = RenderedChart.of(PLAINTEXT, "bookie.zoneAware=true,bookie.settings.repair.spread=false");

        assertThat(chart.named("try-settings", "ConfigMap").toString()).contains("spread: false");
    }

    @Test
    void runsAJanitorWithoutProxies() throws Exception {
        assertThat(RenderedChart.of(PLAINTEXT, EXTERNAL, "proxy.replicas=0").all("StatefulSet", "Deployment"))
                .extracting(RenderedChart::nameOf)
                .containsExactlyInAnyOrder("try-bookie", "try-janitor", "try-tools");
    }

    @ParameterizedTest
    @CsvSource({
        "bookie.settings.gc.wait=1min, try-bookie",
        "proxy.settings.caller-rate=1MiB, try-proxy",
        "zookeeper.settings.admin.names=a, try-zookeeper",
        "janitor.settings.admin.names=a, try-janitor"
    })
    void restartsOnlyThePodsWhoseSettingsChange(String value, String workload) throws Exception {
        List<JsonNode> before = RenderedChart.of(CERT_MANAGER).all("StatefulSet", "Deployment");

        assertThat(RenderedChart.of(CERT_MANAGER, value).all("StatefulSet", "Deployment"))
                .filteredOn(each -> !before.contains(each))
                .extracting(RenderedChart::nameOf)
                .containsExactly(workload);
    }

    @Test
    void passesClientSettingsToProxiesJanitorsAndCommands() throws Exception {
        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "client.settings.placement.policy=zone-aware");

        JsonNode files = chart.named("try-settings", "ConfigMap").get("data");
        assertThat(List.of(
                        files.get("proxy.yaml").asText(),
                        files.get("janitor.yaml").asText()))
                .allSatisfy(file -> assertThat(file).contains("policy: zone-aware"));
        assertThat(chart.named("try-tools", "Deployment").toString())
                .contains("\"DAYBOOK_CLIENT_PLACEMENT_POLICY\",\"value\":\"zone-aware\"");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "archive.serviceAccount.name=mine | mine | 0",
                "archive.serviceAccount.create=true,archive.serviceAccount.annotations.role=r | try-archive | 1",
                "archive.serviceAccount.create=true,archive.serviceAccount.annotations.role=r,archive.serviceAccount.name=mine | mine | 1"
            })
    void givesTheArchivesAccountOnlyToProxiesJanitorsAndTools(String values, String account, int created)
            throws Exception {
        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "backup.claim=backups", values);

        assertThat(chart.all("StatefulSet", "Deployment", "CronJob"))
                .filteredOn(each -> each.findValue("serviceAccountName") != null)
                .allMatch(each -> each.findValue("serviceAccountName").asText().equals(account))
                .extracting(RenderedChart::nameOf)
                .containsExactlyInAnyOrder("try-proxy", "try-janitor", "try-tools");
        assertThat(chart.all("ServiceAccount")).hasSize(created).allSatisfy(each -> {
            assertThat(RenderedChart.nameOf(each)).isEqualTo(account);
            assertThat(each.at("/metadata/annotations/role").asText()).isEqualTo("r");
        });
    }

    @Test
    void givesTheArchivesAuthorityOnlyToProxiesJanitorsAndTools() throws Exception {
        RenderedChart before = RenderedChart.of(CERT_MANAGER, "backup.claim=backups");
        RenderedChart chart =
                RenderedChart.of(CERT_MANAGER, "backup.claim=backups,archive.caSecret=ca,archive.caKey=pem");

        assertThat(before.toString()).doesNotContain("serviceAccountName", "AWS_CA_BUNDLE");
        assertThat(chart.resources())
                .filteredOn(each -> !before.resources().contains(each))
                .allSatisfy(each -> {
                    assertThat(each.at("/spec/template/spec/volumes").toString())
                            .contains("\"secretName\":\"ca\"", "{\"key\":\"pem\",\"path\":\"ca.crt\"}");
                    assertThat(each.at("/spec/template/spec/containers/0").toString())
                            .contains(
                                    "\"mountPath\":\"/run/daybook/archive-ca\"",
                                    "\"AWS_CA_BUNDLE\",\"value\":\"/run/daybook/archive-ca/ca.crt\"");
                })
                .extracting(RenderedChart::nameOf)
                .containsExactlyInAnyOrder("try-proxy", "try-janitor", "try-tools");
    }

    @Test
    void givesTheArchivesKeysOnlyToProxiesJanitorsAndTools() throws Exception {
        RenderedChart before = RenderedChart.of(CERT_MANAGER, "backup.claim=backups");
        RenderedChart chart = RenderedChart.of(CERT_MANAGER, "backup.claim=backups,archive.secret=s3,archive.key=keys");
        assertThat(chart.all("StatefulSet", "Deployment", "CronJob"))
                .filteredOn(each -> !before.resources().contains(each))
                .allSatisfy(each -> assertThat(each.toString())
                        .contains(
                                "\"secretName\":\"s3\"",
                                "{\"key\":\"keys\",\"path\":\"credentials\"}",
                                "\"mountPath\":\"/run/daybook/archive\"",
                                "DAYBOOK_CLIENT_ARCHIVE_CREDENTIALS_FILE"))
                .extracting(RenderedChart::nameOf)
                .containsExactlyInAnyOrder("try-proxy", "try-janitor", "try-tools");
        JsonNode files = chart.named("try-settings", "ConfigMap").get("data");
        assertThat(List.of(
                        files.get("proxy.yaml").asText(),
                        files.get("janitor.yaml").asText()))
                .allSatisfy(file -> assertThat(file).contains("credentials-file: /run/daybook/archive/credentials"));
    }
}
