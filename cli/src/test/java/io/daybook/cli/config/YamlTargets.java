package io.daybook.cli.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.fuzz.Target;
import io.daybook.fuzz.Targets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;

/** Fuzz targets for configuration files, which cover the whole path from raw bytes to a bookie's settings. */
public final class YamlTargets implements Targets {
    private static final String SAMPLE = """
            # a bookie
            bookie:
              id: b1
              memory: 512MiB
              journal:
                directory: /journal
                file-size-max: 512MiB
              ledgers: [/a, "/b"]
              labels: 'zone=a, rack=r1'
            metadata: {uri: "zk://127.0.0.1/ledgers", session-timeout: 10s}
            other: |
              text
            """;

    private static final String STOCK = """
            # a bookie of BookKeeper
            bookiePort=3181
            advertisedAddress : 127.0.0.1
            ledgerDirectories=/a,\\
              /b\\u0020c
            journalDirectories ${ledgerDirectories}
            zkTimeout=10000
            dbStorage_writeCacheMaxSizeMb=512
            """;

    private final Path file;

    public YamlTargets() {
        try {
            file = Files.createTempFile("fuzz", ".yaml");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        file.toFile().deleteOnExit();
    }

    @Override
    public List<Target> all() {
        return List.of(
                Target.of("yaml", this::read, CommandFailure.class, List.of(SAMPLE.getBytes(UTF_8)))
                        .orRefusedWith(ConfigProblems.class)
                        .allocatingUpTo(4 << 20),
                Target.of("bookkeeper", this::readStock, CommandFailure.class, List.of(STOCK.getBytes(UTF_8)))
                        .orRefusedWith(ConfigProblems.class)
                        .allocatingUpTo(8 << 20));
    }

    /** Creates the file anew, because ext4 writes a truncated file to the disk when it is closed. */
    private Path write(byte[] input) throws IOException {
        Files.delete(file);
        return Files.write(file, input, StandardOpenOption.CREATE_NEW);
    }

    private void read(byte[] input) throws IOException {
        write(input);
        ConfigTree.Builder builder = ConfigTree.builder("f.yaml");
        YamlFile.read(file, TextFile.text(file, TextFile.bytes(file)), builder);
        ConfigTree tree = builder.build();
        BookieConfig.from(tree);
        tree.check();
    }

    private void readStock(byte[] input) throws IOException {
        ConfigTree tree = ConfigFile.open(write(input), Map.of()).tree();
        ConfigFile.settings(tree);
        tree.check();
    }
}
