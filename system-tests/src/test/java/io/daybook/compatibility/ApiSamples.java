package io.daybook.compatibility;

import io.daybook.base.Internal;
import java.util.List;
import java.util.Map;

/** Sample types for {@link ApiGuardTest}. They are public because the guard ignores other types. */
public final class ApiSamples {
    private ApiSamples() {}

    public interface Value {
        String text();

        interface Nested {}

        @Internal
        interface Hidden {}
    }

    @Internal
    public interface Engine {
        void start();

        default void addedLater() {}

        interface Part {}
    }

    public interface Unlisted {}

    public static final class UnlistedException extends Exception {
        private static final long serialVersionUID = 1;
    }

    public interface Clean {
        List<Value> values();

        @Internal
        default Engine engine() {
            return () -> {};
        }
    }

    public abstract static class Leaky implements Unlisted {
        public static final Engine FIELD = () -> {};

        public Leaky(Engine engine) {}

        public abstract Engine returned();

        public abstract void array(Engine[][] engines);

        public abstract Map<String, List<? super Engine>> wildcard();

        public abstract List<Engine>[] genericArray();

        public abstract <T extends Comparable<T> & Unlisted> void bound(T value);

        public abstract void thrown() throws UnlistedException;

        public abstract Value harmless();
    }

    public static class Base {
        public Base copy() {
            return this;
        }
    }

    @Internal
    public static final class Covariant extends Base {
        @Override
        public Covariant copy() {
            return this;
        }
    }

    public record OldConfig(int size) {}

    /** {@link OldConfig} after it has gained a component in the permitted way. */
    public record GrownConfig(int size, boolean added) {
        @Internal
        public GrownConfig {}

        public GrownConfig(int size) {
            this(size, false);
        }
    }

    public record OvergrownConfig(int size, boolean added) {
        public OvergrownConfig(int size) {
            this(size, false);
        }
    }

    public record OverloadedConfig(int size) {
        @Internal
        public OverloadedConfig() {
            this(0);
        }
    }
}
