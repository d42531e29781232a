package io.daybook.cli.completion;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Objects;

/** The shells with a completion script. Each script is a resource, into which the table of commands is inserted. */
public enum Shell {
    BASH,
    ZSH,
    FISH;

    private static final String PLACEHOLDER = "# @TABLE@\n";

    /**
     * Returns the completion script of this shell.
     *
     * @param program the root of the commands
     * @throws IOException if the resource cannot be read
     */
    public String script(CompletedCommand program) throws IOException {
        String resource = "daybook." + name().toLowerCase(Locale.ROOT);
        String table = this == FISH ? FishTable.of(program) : BourneTable.of(program, this == ZSH);
        try (InputStream template = Objects.requireNonNull(Shell.class.getResourceAsStream(resource), resource)) {
            return new String(template.readAllBytes(), UTF_8).replace(PLACEHOLDER, table);
        }
    }
}
