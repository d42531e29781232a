package io.daybook.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.compatibility.ApiSamples.Base;
import io.daybook.compatibility.ApiSamples.Clean;
import io.daybook.compatibility.ApiSamples.Covariant;
import io.daybook.compatibility.ApiSamples.Engine;
import io.daybook.compatibility.ApiSamples.GrownConfig;
import io.daybook.compatibility.ApiSamples.Leaky;
import io.daybook.compatibility.ApiSamples.OldConfig;
import io.daybook.compatibility.ApiSamples.OvergrownConfig;
import io.daybook.compatibility.ApiSamples.OverloadedConfig;
import io.daybook.compatibility.ApiSamples.Unlisted;
import io.daybook.compatibility.ApiSamples.Value;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ApiGuardTest {
    private static final String SAMPLES = ApiSamples.class.getName() + "$";
    private static final PromiseList NONE = new PromiseList();

    @Test
    void treatsCandidatesAndNestedTypesAsApiUnlessInternal() {
        ApiGuard guard = new ApiGuard(List.of(Value.class, Engine.class, Engine.Part.class), NONE, NONE);

        assertThat(guard.expectedApi().headings()).containsExactly(Value.class.getName(), Value.Nested.class.getName());
    }

    @Test
    void treatsListedTypeOutsideApiPackagesAsApi() {
        assertThat(new ApiGuard(List.of(Clean.class), NONE, NONE).leaks().lineCount())
                .isOne();

        ApiGuard guard = new ApiGuard(List.of(Clean.class), list(Value.class), NONE);

        assertThat(guard.leaks().lineCount()).isZero();
        assertThat(guard.expectedApi().lines(Value.class.getName())).containsExactly("interface", "text() String");
    }

    @Test
    void ignoresMemberMarkedInternal() {
        ApiGuard guard = new ApiGuard(List.of(Clean.class, Value.class), NONE, NONE);

        assertThat(guard.leaks().lineCount()).isZero();
        assertThat(guard.expectedApi().lines(Clean.class.getName())).containsExactly("interface", "values() List");
    }

    @Test
    void findsInternalTypeAnywhereInSignature() {
        ApiGuard guard = new ApiGuard(List.of(Leaky.class, Value.class), NONE, list(Engine.class));

        assertThat(guard.leaks().lines(Leaky.class.getName()))
                .map(line -> line.replace(SAMPLES, "").replace("ApiSamples$", ""))
                .containsExactlyInAnyOrder(
                        "is Unlisted -> Unlisted",
                        "static FIELD Engine -> Engine",
                        "new(Engine) -> Engine",
                        "returned() Engine -> Engine",
                        "array(Engine[][]) void -> Engine",
                        "wildcard() Map -> Engine",
                        "genericArray() List[] -> Engine",
                        "bound(Comparable) void -> Unlisted",
                        "thrown() void -> UnlistedException");
    }

    @Test
    void omitsLeakingMemberFromExpectedApi() {
        PromiseList expected = new ApiGuard(List.of(Leaky.class, Value.class), NONE, NONE).expectedApi();

        assertThat(expected.lines(Leaky.class.getName())).containsExactly("class", "harmless() ApiSamples$Value");
        assertThat(expected.headings()).doesNotContain(Engine.class.getName(), Unlisted.class.getName());
    }

    @Test
    void allowsUnlistedNewMembersInFrozenType() {
        PromiseList frozen = list(Engine.class, "interface", "start() void");
        ApiGuard guard = new ApiGuard(List.of(), NONE, frozen);

        assertThat(guard.expectedApi().headings()).isEmpty();
        assertThat(guard.newAbstractMethods()).isEmpty();
        assertThat(frozen.missingFrom(guard.available())).isEmpty();
    }

    @Test
    void acceptsCovariantOverride() {
        PromiseList frozen = list(Covariant.class, "copy() " + PublicType.name(Base.class));

        assertThat(frozen.missingFrom(new ApiGuard(List.of(), NONE, frozen).available()))
                .isEmpty();
    }

    @Test
    void detectsRemovedTypeRemovedMemberAndChangedReturnType() {
        PromiseList api = list(Value.class, "text() String", "text() Object");
        PromiseList frozen = list(Engine.class, "stop() void").plus(PromiseList.parse("io.daybook.Gone\n  class\n"));

        assertThat(api.plus(frozen).missingFrom(new ApiGuard(List.of(), api, frozen).available()))
                .containsExactly(
                        "io.daybook.Gone: class", SAMPLES + "Engine: stop() void", SAMPLES + "Value: text() Object");
    }

    @Test
    void detectsRemovalOfCommandWithoutOptions() {
        assertThat(PromiseList.parse("daybook version\n").missingFrom(NONE)).containsExactly("daybook version");
    }

    @Test
    void rejectsNewAbstractMethodInListedInterface() {
        ApiGuard guard = new ApiGuard(List.of(), list(Value.class, "interface"), list(Engine.class, "interface"));

        assertThat(guard.newAbstractMethods())
                .containsExactly(SAMPLES + "Engine: start() void", SAMPLES + "Value: text() String");
        assertThat(guard.expectedApi().lines(Value.class.getName())).containsExactly("interface");
    }

    @Test
    void rejectsAnnotationsThatContradictTheLists() {
        PromiseList frozen = list(Unlisted.class).plus(list(Engine.class)).plus(list(Engine.Part.class));

        assertThat(new ApiGuard(List.of(), list(Covariant.class), frozen).wrongMarks())
                .containsExactly(
                        SAMPLES + "Unlisted is frozen but not marked @Internal",
                        SAMPLES + "Covariant is API but marked @Internal");
    }

    @Test
    void allowsNewConfigConstructorOnlyIfInternalAndCanonical() {
        assertThat(extraConstructors(OldConfig.class, "new(int)")).isEmpty();
        assertThat(extraConstructors(GrownConfig.class, "new(int)")).isEmpty();
        assertThat(extraConstructors(OverloadedConfig.class, "new(int)")).hasSize(1);
        assertThat(extraConstructors(OvergrownConfig.class, "new(int)"))
                .containsExactly(SAMPLES
                        + "OvergrownConfig may have 1 public constructors but has [new(int), new(int, boolean)]");
    }

    @Test
    void rejectsExtraConstructorEvenIfListedOrInternal() {
        assertThat(extraConstructors(OvergrownConfig.class, "new(int)", "new(int, boolean)"))
                .hasSize(1);
        assertThat(extraConstructors(GrownConfig.class, "new(int, boolean)")).hasSize(1);
    }

    @Test
    void rejectsPublicConstructorOfNewConfiguration() {
        assertThat(new ApiGuard(List.of(OldConfig.class), NONE, NONE).extraConstructors(Map.of()))
                .hasSize(1);
    }

    private static List<String> extraConstructors(Class<?> type, String... promised) {
        return new ApiGuard(List.of(), list(type, promised), NONE).extraConstructors(Map.of(PublicType.name(type), 1));
    }

    private static PromiseList list(Class<?> type, String... lines) {
        PromiseList list = new PromiseList();
        list.section(type.getName()).addAll(List.of(lines));
        return list;
    }
}
