package io.daybook.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.Yaml;

/** The resources that the Helm chart renders for the release {@code try} in the namespace {@code logs}. */
record RenderedChart(List<JsonNode> resources) {
    // Tests run in their module's directory.
    static final String CHART = "../deploy/helm/daybook";
    static final String PLAINTEXT = "unsafePlaintext=true";
    static final String EXTERNAL = "metadata=zk+hierarchical://zookeeper:2181/ledgers";
    static final String AUTHENTICATED = "tokens.secret=tokens,credentials.secret=credentials";
    static final String CERT_MANAGER = "tls.certManager.enabled=true," + AUTHENTICATED;
    static final String OWN_SECRETS =
            "tls.secrets.zookeeper=zookeeper-tls,tls.secrets.bookie=bookie-tls,tls.secrets.proxy=proxy-tls,"
                    + "tls.secrets.janitor=janitor-tls,tls.secrets.admin=admin-tls," + AUTHENTICATED;

    static Tool helm() throws IOException, InterruptedException {
        return Tool.of(Programs.fetched("helm", "kubernetes-helm"), "--namespace=logs");
    }

    /** Runs {@code helm template}. Each of the {@code values} is an argument of {@code --set}. */
    static Tool.Exit template(String... values) throws IOException, InterruptedException {
        return helm().run("template", "try", CHART, "--set=" + String.join(",", values));
    }

    static RenderedChart of(String... values) throws IOException, InterruptedException {
        List<JsonNode> resources = new ArrayList<>();
        ObjectMapper json = new ObjectMapper();
        new Yaml().loadAll(template(values).succeeded()).forEach(each -> resources.add(json.valueToTree(each)));
        return new RenderedChart(resources);
    }

    List<JsonNode> all(String... kinds) {
        return resources.stream()
                .filter(each -> List.of(kinds).contains(each.path("kind").asText()))
                .toList();
    }

    JsonNode named(String name, String... kinds) {
        return all(kinds).stream()
                .filter(each -> nameOf(each).equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("the chart has no %s %s".formatted(List.of(kinds), name)));
    }

    static String nameOf(JsonNode resource) {
        return resource.at("/metadata/name").asText();
    }

    static List<String> strings(JsonNode array) {
        List<String> strings = new ArrayList<>();
        array.forEach(each -> strings.add(each.asText()));
        return strings;
    }
}
