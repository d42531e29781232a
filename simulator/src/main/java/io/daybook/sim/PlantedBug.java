package io.daybook.sim;

import io.daybook.base.error.Check;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A small source change that introduces a bug, to check that the simulator and the tests detect it (R92).
 * {@link PlantedProgram} applies the change to a copy of the source.
 *
 * <p>The bugs are defined in the resource directory {@code planted-bugs}, with one file per layer:
 *
 * <pre>
 * takeover!KEEPS_ACKS | R46 step 6 | a replaced bookie's acks are kept
 * in AppendWindow
 * - withdraw(entry, slot);
 * + // not withdrawn
 * </pre>
 *
 * <p>Each group of {@code -} lines must occur exactly once in the named class, ignoring white space and comments. The
 * {@code +} lines that follow replace the group.
 *
 * @param scenario the scenario that must find the bug, or a placeholder such as {@code unit} if only tests use the bug
 * @param name the bug's identifier, such as {@code FENCE_IN_MEMORY}
 * @param rules the numbers of the rules in docs/internals/protocol.md that the bug violates
 * @param description a short description of the bug
 */
public record PlantedBug(String scenario, String name, String rules, String description, List<Change> changes) {
    private static final List<String> LAYERS = List.of("ledger", "bookie", "stream", "proxy");

    /**
     * One replacement of consecutive lines in a class.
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

    /** Returns the bug with the given name. */
    public static PlantedBug named(String name) {
        return all().stream()
                .filter(bug -> bug.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no planted bug " + name));
    }

    /** Returns the name under which {@link SimReplay} knows the scenario with this bug. */
    @Override
    public String toString() {
        return scenario + "!" + name;
    }

    static List<PlantedBug> parse(String text) {
        List<PlantedBug> bugs = new ArrayList<>();
        String type = "";
        // True if the next "-" line starts a new change.
        boolean startsChange = true;
        for (String line : text.lines().toList()) {
            if (line.startsWith("in ")) {
                type = line.substring(3).strip();
                startsChange = true;
            } else if (line.startsWith("-")) {
                if (startsChange) {
                    last(bugs, line).changes.add(new Change(type, new ArrayList<>(), new ArrayList<>()));
                    startsChange = false;
                }
                change(bugs, line).before().add(line.substring(1).strip());
            } else if (line.startsWith("+")) {
                change(bugs, line).after().add(line.substring(1));
                startsChange = true;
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
                fields.length == 3 && names.length == 2,
                "\"%s\" does not have the form: scenario!NAME | rules | description",
                line);
        return new PlantedBug(names[0], names[1], fields[1].strip(), fields[2].strip(), new ArrayList<>());
    }

    private static PlantedBug last(List<PlantedBug> bugs, String line) {
        Check.argument(!bugs.isEmpty(), "\"%s\" comes before the heading of the first bug", line);
        return bugs.getLast();
    }

    private static Change change(List<PlantedBug> bugs, String line) {
        List<Change> changes = last(bugs, line).changes;
        Check.argument(!changes.isEmpty(), "\"%s\" replaces nothing", line);
        return changes.getLast();
    }
}
