import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

/** Counts the words of the topic "lines" into "counts". The arguments are the broker and the state directory. */
public final class WordCount {
    public static void main(String[] args) {
        StreamsBuilder topology = new StreamsBuilder();
        topology.<String, String>stream("lines")
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word)
                .count()
                .toStream()
                .mapValues((word, count) -> word + "=" + count)
                .to("counts");
        StreamsConfig config = new StreamsConfig(Map.of(
                "application.id",
                "word-count",
                "bootstrap.servers",
                args[0],
                "state.dir",
                args[1],
                "commit.interval.ms",
                200,
                "consumer.session.timeout.ms",
                6000,
                "default.key.serde",
                Serdes.StringSerde.class,
                "default.value.serde",
                Serdes.StringSerde.class));
        KafkaStreams streams = new KafkaStreams(topology.build(), config);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
