import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * Counts the words of the topic "lines" into "counts". The arguments are the broker, the state directory, and
 * optionally a file with further settings.
 */
public final class WordCount {
    public static void main(String[] args) throws IOException {
        StreamsBuilder topology = new StreamsBuilder();
        topology.<String, String>stream("lines")
                .flatMapValues(line -> List.of(line.split(" ")))
                .groupBy((key, word) -> word)
                .count()
                .toStream()
                .mapValues((word, count) -> word + "=" + count)
                .to("counts");
        Properties config = new Properties();
        if (args.length > 2) {
            config.load(new StringReader(Files.readString(Path.of(args[2]))));
        }
        config.putAll(Map.of(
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
