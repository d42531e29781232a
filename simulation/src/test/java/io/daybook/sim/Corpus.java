package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.sim.Scenario.Options;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads and updates {@code corpus.txt}, which has the replays of planted bugs and of fixed failures. */
final class Corpus {
    static final String UPDATE_COMMAND =
            "mvn -B -Dquick -pl simulation -am test -Dtest=CorpusTest -Ddaybook.corpus.update=true";

    private static final Path FILE = Path.of("src/test/resources/corpus.txt");
    private static final Options WITHOUT_TRACE = new Options(0, false);
    static final long SEARCH_RUNS_MAX = 200_000;

    private Corpus() {}

    /** One line of the form {@code replay | invariant | description}. The replay names the planted bug, if any. */
    record Entry(SimReplay replay, String invariant, String description) {

        static Entry parse(String line) {
            String[] fields = line.split("\\|", -1);
            assertThat(fields)
                    .as("replay | invariant | description in: %s", line)
                    .hasSize(3);
            return new Entry(SimReplay.parse(fields[0].strip()), fields[1].strip(), fields[2].strip());
        }

        boolean planted() {
            return replay.scenario().contains("!");
        }

        PlantedBug bug() {
            return PlantedBug.named(replay.scenario().replaceFirst(".*!", ""));
        }

        Scenario original() {
            return SimRunner.scenario(replay.scenario().replaceFirst("!.*", ""));
        }

        ScenarioResult runWithoutBug() {
            return replay.run(original(), WITHOUT_TRACE);
        }

        ScenarioResult runWithBug() {
            return replay.run(SimRunner.scenario(replay.scenario()), WITHOUT_TRACE);
        }

        @Override
        public String toString() {
            return replay + " | " + invariant + " | " + description;
        }
    }

    static List<Entry> read() {
        try {
            return Files.readAllLines(FILE).stream()
                    .filter(Corpus::isEntry)
                    .map(Entry::parse)
                    .toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the planted bugs that a scenario must find, but that have neither a replay nor a dedicated test. */
    static List<PlantedBug> missing() {
        List<String> stored =
                read().stream().map(entry -> entry.replay().scenario()).toList();
        return PlantedBug.all().stream()
                .filter(bug -> !bug.scenario().equals("unit") && !stored.contains(bug.toString()))
                .filter(bug ->
                        DedicatedCheck.ALL.stream().noneMatch(test -> test.bug().equals(bug.name())))
                .toList();
    }

    /** Replaces the replays that no longer find their bugs, and adds missing ones. Saves each as soon as it is found. */
    static void update() throws IOException {
        List<String> lines = new ArrayList<>(Files.readAllLines(FILE));
        for (int i = 0; i < lines.size(); i++) {
            if (isEntry(lines.get(i))) {
                Entry entry = Entry.parse(lines.get(i));
                if (entry.planted() && !entry.runWithBug().invariant().equals(entry.invariant())) {
                    lines.set(
                            i,
                            search(entry.bug(), entry.replay().seed(), entry.description())
                                    .toString());
                    Files.write(FILE, lines);
                }
            }
        }
        for (PlantedBug bug : missing()) {
            lines.add(search(bug, 1, bug.description()).toString());
            Files.write(FILE, lines);
        }
    }

    /** Starts at the previous seed, which still draws the same plan and so is the most likely to find the bug. */
    private static Entry search(PlantedBug bug, long firstSeed, String description) {
        BugSearch search = new BugSearch(bug);
        long runs = SimRunner.scenario(bug.scenario()).runs(SEARCH_RUNS_MAX);
        ScenarioResult finding =
                search.run(firstSeed, runs, Runtime.getRuntime().availableProcessors());
        assertThat(finding)
                .as(
                        "a run that finds %s, among %d; other failure: %s",
                        bug, search.runCount(), search.unrelatedFailure())
                .isNotNull();
        return new Entry(new SimReplay(bug.toString(), finding.seed(), null), finding.invariant(), description);
    }

    private static boolean isEntry(String line) {
        return !line.isBlank() && !line.startsWith("#");
    }
}
