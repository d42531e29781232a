package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Secrets are compared in constant time. {@link SecretTimingTest} measures the effect. */
final class SecretComparisonTest {
    private static final List<String> COMPARISONS = List.of(
            "io.daybook.admin.AdminToken#isIn",
            "io.daybook.base.config.Secret#equals",
            "io.daybook.bookie.ledger.HostedLedger#matchesKey",
            "io.daybook.bookie.ledger.KeyRecord#equals",
            "io.daybook.bookie.ledger.KeyRecord#matches",
            "io.daybook.ledger.Password#equals");

    @Test
    void eachComparisonUsesMessageDigestIsEqual() throws ClassNotFoundException {
        for (String comparison : COMPARISONS) {
            String[] classAndMethod = comparison.split("#", -1);
            JavaClass type = new ClassFileImporter().importClass(Class.forName(classAndMethod[0]));
            assertThat(type.getMethodCallsFromSelf().stream()
                            .filter(call -> call.getOrigin().getName().equals(classAndMethod[1]))
                            .map(call -> call.getTargetOwner().getSimpleName() + "." + call.getName()))
                    .as("calls of %s", comparison)
                    .contains("MessageDigest.isEqual")
                    .doesNotContain("Arrays.equals", "String.equals");
        }
    }
}
