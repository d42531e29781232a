package io.daybook.sim;

import io.daybook.base.error.Check;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A bug that can be planted in the program, to see whether the simulator and the tests notice it (R92). It is a small change of the source, which {@link
 * PlantedProgram} makes in a copy.
 *
 * <p>The bugs are defined in the resource directory {@code planted-bugs}, one file for each layer:
 *
 * <pre>
 * takeover!KEEPS_ACKS | R46 step 6 | replaced bookie's acks kept
 * in AppendProtocol
 * - window.withdraw(slot);
 * + // not withdrawn
 * </pre>
 *
 * <p>The lines after each {@code -} must follow each other in that class exactly once, whatever their indentation; those after {@code +} take their place.
 *
 * @param scenario in which the simulator looks for it; another word, such as {@code unit}, if only tests plant it
 * @param name a word, such as {@code FENCE_IN_MEMORY}
 * @param rules what is taken away, by its numbers in docs/protocol.md
 * @param sentence the bug in a few words
 */
public record PlantedBug(String scenario, String name, String rules, String sentence, List<Change> changes) {
    private static final List<String> LAYERS = List.of("ledger", "bookie", "stream", "proxy");

    /**
     * Lines of a class that others take the place of.
     *
     * @param type the simple name of a top-level class
     */
    record Change(String type, List<String> before, List<String> after) {}

    /** Returns all bugs, in the order of their files. */
    public static List<PlantedBug> all() {
        List<PlantedBug> all = new ArrayList<>();
        for (String layer : LAYERS) {
            String file = "/planted-bugs/" + layer + ".txt";
            try (InputStream text = Objects.requireNonNull(PlantedBug.class.getResourceAsStream(file), file)) {
                all.addAll(parse(new String(text.readAllBytes(), StandardCharsets.UTF_8)));
            } catch (IOException unreadable) {
                throw new IllegalStateException("cannot read " + file, unreadable);
            }
        }
        return all;
    }

    /** The bug called {@code name}. */
    public static PlantedBug named(String name) {
        return all().stream()
                .filter(bug -> bug.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no planted bug " + name));
    }

    /** As {@link SimReplay} calls the scenario with this bug. */
    @Override
    public String toString() {
        return scenario + "!" + name;
    }

    static List<PlantedBug> parse(String text) {
        List<PlantedBug> bugs = new ArrayList<>();
        String type = "";
        boolean replacing = true; // a line that goes begins a change
        for (String line : text.lines().toList()) {
            if (line.startsWith("in ")) {
                type = line.substring(3).strip();
                replacing = true;
            } else if (line.startsWith("-")) {
                if (replacing) {
                    last(bugs, line).changes.add(new Change(type, new ArrayList<>(), new ArrayList<>()));
                    replacing = false;
                }
                change(bugs, line).before().add(line.substring(1).strip());
            } else if (line.startsWith("+")) {
                change(bugs, line).after().add(line.substring(1));
                replacing = true;
            } else if (!line.isBlank() && !line.startsWith("#")) {
                bugs.add(heading(line));
                type = "";
            }
        }
        return bugs;
    }

    private static PlantedBug heading(String line) {
        String[] fields = line.split("\\|", -1);
        String[] names = fields[0].strip().split("!", -1);
        Check.argument(
                fields.length == 3 && names.length == 2, "\"%s\" is not: scenario!NAME | rules | sentence", line);
        return new PlantedBug(names[0], names[1], fields[1].strip(), fields[2].strip(), new ArrayList<>());
    }

    private static PlantedBug last(List<PlantedBug> bugs, String line) {
        Check.argument(!bugs.isEmpty(), "\"%s\" stands before the first bug", line);
        return bugs.get(bugs.size() - 1);
    }

    private static Change change(List<PlantedBug> bugs, String line) {
        List<Change> changes = last(bugs, line).changes;
        Check.argument(!changes.isEmpty(), "\"%s\" replaces nothing", line);
        return changes.get(changes.size() - 1);
    }
}
