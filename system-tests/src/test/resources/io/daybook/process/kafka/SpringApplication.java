import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.support.SendResult;

/** Runs the commands that KafkaApplication describes with Spring Kafka. */
public class SpringApplication {
    private static final String NAME = System.getenv("NAME");
    private static final String VALUE = System.getenv("VALUE");
    private static final Map<String, Object> CONNECTION = Map.of(
            "bootstrap.servers", System.getenv("BROKERS"),
            "security.protocol", "SASL_SSL",
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", System.getenv("AUTHORITY"),
            "sasl.mechanism", "SCRAM-SHA-256",
            "sasl.jaas.config",
                    "org.apache.kafka.common.security.scram.ScramLoginModule required username='%s' password='%s';"
                            .formatted(System.getenv("NAME"), System.getenv("PASSWORD")));

    private final KafkaAdmin admin = new KafkaAdmin(CONNECTION);
    private final KafkaTemplate<String, String> template = new KafkaTemplate<>(
            new DefaultKafkaProducerFactory<>(CONNECTION, new StringSerializer(), new StringSerializer()));
    private int partitions;

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        SpringApplication application = new SpringApplication();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "create", "change" -> application.declare(Integer.parseInt(words[1]), words[2]);
                case "describe" -> application.describe();
                case "produce" -> application.produce(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
                case "consume" -> consume();
                default -> throw new IllegalArgumentException(line);
            }
            System.out.println("done");
        }
        System.exit(0);
    }

    private void declare(int count, String configs) {
        partitions = count;
        TopicBuilder topic = TopicBuilder.name(NAME).partitions(count).replicas(3);
        for (String config : configs.split(",")) {
            topic.config(config.split("=")[0], config.split("=")[1]);
        }
        admin.setModifyTopicConfigs(true);
        admin.createOrModifyTopics(topic.build());
    }

    private void describe() throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, NAME);
        try (Admin client = Admin.create(admin.getConfigurationProperties())) {
            List<String> configs = client.describeConfigs(List.of(topic)).all().get().get(topic).entries().stream()
                    .filter(entry -> !entry.isDefault())
                    .map(entry -> entry.name() + "=" + entry.value())
                    .sorted()
                    .toList();
            int count = admin.describeTopics(NAME).get(NAME).partitions().size();
            System.out.println("topic " + count + " " + String.join(",", configs));
        }
    }

    private void produce(int from, int to) {
        List<CompletableFuture<SendResult<String, String>>> results = new ArrayList<>();
        for (int number = from; number < to; number++) {
            results.add(template.send(NAME, number % partitions, Integer.toString(number), VALUE));
        }
        for (int number = from; number < to; number++) {
            var stored = results.get(number - from).join().getRecordMetadata();
            System.out.println("acknowledged " + stored.partition() + " " + stored.offset() + " " + number);
        }
    }

    private static void consume() {
        ContainerProperties container = new ContainerProperties(NAME);
        container.setGroupId(NAME);
        container.setMessageListener((BatchMessageListener<String, String>) SpringApplication::work);
        container.setConsumerRebalanceListener(new ConsumerAwareRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
                System.out.println("assigned");
            }
        });
        Map<String, Object> settings = new HashMap<>(CONNECTION);
        settings.put("auto.offset.reset", "earliest");
        var consumers = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer());
        new KafkaMessageListenerContainer<>(consumers, container).start();
    }

    private static void work(List<ConsumerRecord<String, String>> records) {
        for (ConsumerRecord<String, String> record : records) {
            String event = record.value().equals(VALUE) ? "received" : "damaged";
            System.out.println(event + " " + record.partition() + " " + record.offset() + " " + record.key());
        }
        try {
            Thread.sleep(1200);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
