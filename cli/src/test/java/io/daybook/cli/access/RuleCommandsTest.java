package io.daybook.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.access.Permission;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RuleCommandsTest {
    @Test
    void offersEveryPermissionAndSecurity() {
        assertThat(Arrays.stream(RuleCommands.Grant.values()).map(Enum::name))
                .containsExactlyElementsOf(
                        Stream.concat(Arrays.stream(Permission.values()).map(Enum::name), Stream.of("SECURITY"))
                                .toList());
    }
}
