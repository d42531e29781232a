package io.daybook.ledger.recover;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.write.WriterSituation;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks the tables in the test resource state-machines.md against the real state machines, by firing every event in
 * every situation.
 */
final class StateMachineTablesTest {
    private static final String WRITER = "The writer";
    private static final String RECOVERER = "The recoverer";

    @Test
    void theWriterFollowsItsTransitionTable() throws IOException {
        assertThat(new StateTable(page(), WRITER).differences(WriterSituation.machine()))
                .isEmpty();
    }

    @Test
    void theRecovererFollowsItsTransitionTable() throws IOException {
        assertThat(new StateTable(page(), RECOVERER).differences(RecovererSituation.machine()))
                .isEmpty();
    }

    @Test
    void coversEveryEventMethodInEverySituation() throws IOException {
        assertThat(new TreeSet<>(new StateTable(page(), WRITER).events().values()))
                .isEqualTo(WriterSituation.machine().eventMethods());
        assertThat(new TreeSet<>(new StateTable(page(), RECOVERER).events().values()))
                .isEqualTo(RecovererSituation.machine().eventMethods());

        assertThat(withoutAnyEvent(WriterSituation.machine())).isEmpty();
        assertThat(withoutAnyEvent(RecovererSituation.machine())).isEmpty();
    }

    private static <M extends StateMachine.Driven> List<String> withoutAnyEvent(StateMachine<M> machine) {
        Map<String, Boolean> possible = new LinkedHashMap<>();
        machine.events.forEach((name, event) -> machine.situations
                .keySet()
                .forEach(situation -> possible.merge(
                        event.method() + " in " + situation, machine.possible(situation, name), Boolean::logicalOr)));
        List<String> missing = new ArrayList<>();
        possible.forEach((pair, any) -> {
            if (!any) {
                missing.add(pair);
            }
        });
        return missing;
    }

    @Test
    void detectsAlteredOrMissingRow() throws IOException {
        String row = rowOf("degraded", "pause before a change over, a spare there");

        assertThat(differences(row, row.replace("`compareAndSet(members)`", "`compareAndSet(close)`")))
                .hasSize(1);
        assertThat(differences(row, row.replace("`CHANGING`", "`same`"))).hasSize(1);
        assertThat(differences(row, "")).hasSize(1);
        assertThat(differences(row, row + "\n" + row)).as("said twice").hasSize(1);
        assertThat(differences(row, row.replace("degraded", "strolling"))).isNotEmpty();
        assertThat(differences(row, row.replace("pause before", "pause behind")))
                .isNotEmpty();
        String everywhere = rowOf("any", "add stored, by a replaced bookie");
        assertThat(differences(everywhere, ""))
                .as("no row at all")
                .hasSize(WriterSituation.machine().situations.size());
    }

    private static List<String> differences(String row, String altered) throws IOException {
        assertThat(altered).isNotEqualTo(row);
        return new StateTable(page().replace(row, altered), WRITER).differences(WriterSituation.machine());
    }

    /** Returns the table row for this event that names only this situation. */
    private static String rowOf(String situation, String event) throws IOException {
        return page().lines()
                .filter(line -> line.startsWith("| %s | %s | ".formatted(situation, event)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no row of its own: " + situation + ", " + event));
    }

    private static String page() throws IOException {
        try (InputStream table = StateMachineTablesTest.class.getResourceAsStream("/state-machines.md")) {
            return new String(table.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
