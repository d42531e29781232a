package io.daybook.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.error.Check;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Daybook's classes with a {@link PlantedBug}: those it changes are compiled anew, and all that could meet them are loaded once more. What the program and its
 * simulated surroundings share ({@code io.daybook.base} and this package) is that of the caller, so that both can talk. So is the pool of buffers: another
 * one would keep its memory for ever.
 *
 * <p>Needs the source tree and a JDK.
 */
public final class PlantedProgram extends ClassLoader {
    private static final Pattern SHARED =
            Pattern.compile("io\\.daybook\\.(base\\..*|sim\\.[^.]+|ledger\\.transport\\.Buffers)");

    private static final Pattern TOKEN = Pattern.compile("\\w+|\\S");

    /** Matches a string or character literal as group 1, or a comment. */
    private static final Pattern LITERAL_OR_COMMENT =
            Pattern.compile("(\"(?:\\\\.|[^\"\\\\\\n]++)*+\"|'\\\\?.')|//.*|(?s:/\\*.*?\\*/)");

    /** The changed classes of each bug, because several tests of a JVM plant the same one. */
    private static final Map<PlantedBug, Map<String, byte[]>> COMPILED = new ConcurrentHashMap<>();

    private final Map<String, byte[]> changed;

    private PlantedProgram(Map<String, byte[]> changed) {
        super(PlantedProgram.class.getClassLoader());
        this.changed = changed;
    }

    /** The program with {@code bug}. Fails if the source no longer has the lines that the bug changes. */
    public static PlantedProgram with(PlantedBug bug) {
        return new PlantedProgram(COMPILED.computeIfAbsent(bug, PlantedProgram::plant));
    }

    private static Map<String, byte[]> plant(PlantedBug bug) {
        Path tree = sourceTree();
        if (tree == null) {
            throw new IllegalStateException("bugs are planted in Daybook's source, but there is no source tree here");
        }
        Map<Path, String> sources = new LinkedHashMap<>();
        for (PlantedBug.Change change : bug.changes()) {
            Path file = find(tree, change.type());
            sources.put(file, changed(bug, change, sources.containsKey(file) ? sources.get(file) : read(file)));
        }
        return compile(bug, sources);
    }

    /** Runs {@code story}, which must have a constructor without arguments, in the program with the bug {@code name}; in the product if that is empty. */
    public static void play(String name, Class<? extends Runnable> story) {
        if (name.isEmpty()) {
            create(story.getName(), Runnable.class, PlantedProgram.class.getClassLoader())
                    .run();
        } else {
            with(PlantedBug.named(name)).create(story, Runnable.class).run();
        }
    }

    /** A new {@code type} of this program, as the {@code known} type that it shares with the caller. */
    public <T> T create(Class<? extends T> type, Class<T> known) {
        return create(type.getName(), known, this);
    }

    private static <T> T create(String type, Class<T> known, ClassLoader loader) {
        try {
            var constructor = Class.forName(type, true, loader).getDeclaredConstructor();
            constructor.setAccessible(true);
            return known.cast(constructor.newInstance());
        } catch (ReflectiveOperationException unsuitable) {
            throw new IllegalArgumentException(type + " cannot be made without arguments", unsuitable);
        }
    }

    /** Whether there is what planting takes: the source tree and a compiler. */
    static boolean possible() {
        return sourceTree() != null && ToolProvider.getSystemJavaCompiler() != null;
    }

    // ---- classes

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.daybook.") || SHARED.matcher(name).matches()) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded == null) {
                byte[] code = code(name);
                loaded = defineClass(name, code, 0, code.length);
            }
            return loaded;
        }
    }

    private byte[] code(String name) throws ClassNotFoundException {
        byte[] compiled = changed.get(name);
        if (compiled != null) {
            return compiled;
        }
        try (InputStream usual = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (usual == null) {
                throw new ClassNotFoundException(name);
            }
            return usual.readAllBytes();
        } catch (IOException unreadable) {
            throw new ClassNotFoundException(name, unreadable);
        }
    }

    // ---- sources

    private static @Nullable Path sourceTree() {
        String home = System.getProperty("daybook.home"); // as ./daybook says; in a build it is above the module
        Path folder = Path.of(home == null ? "" : home).toAbsolutePath();
        while (folder != null && !Files.isDirectory(folder.resolve("ledger-core/src/main/java"))) {
            folder = home == null ? folder.getParent() : null;
        }
        return folder;
    }

    private static Path find(Path tree, String type) {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> modules = Files.walk(tree, 2)) {
            for (Path source : modules.map(module -> module.resolve("src"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(source)) {
                    files.filter(file -> file.endsWith(type + ".java")).forEach(found::add);
                }
            }
        } catch (IOException unreadable) {
            throw new IllegalStateException("cannot look through " + tree, unreadable);
        }
        if (found.size() != 1) {
            throw new IllegalStateException(
                    "a planted bug is in %s, of which there are %d".formatted(type, found.size()));
        }
        return found.get(0);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            throw new IllegalStateException("cannot read " + file, unreadable);
        }
    }

    /** Applies a change to {@code source}. Comments, indentation and line breaks do not affect the match. */
    private static String changed(PlantedBug bug, PlantedBug.Change change, String source) {
        String before = String.join("\n", change.before());
        Pattern wholeLines = Pattern.compile(
                TOKEN.matcher(withoutComments(before))
                        .results()
                        .map(token -> Pattern.quote(token.group()))
                        .collect(Collectors.joining("\\s*", "^ *", " *$")),
                Pattern.MULTILINE);
        Matcher matcher = wholeLines.matcher(withoutComments(source));
        long matches = matcher.results().count();
        if (matches != 1) {
            throw new IllegalStateException(
                    "cannot plant the bug %s: %s contains these lines %d times instead of once; update its entry in planted-bugs/:%n%s"
                            .formatted(bug.name(), change.type(), matches, before));
        }
        return matcher.replaceFirst(Matcher.quoteReplacement(String.join("\n", change.after())));
    }

    private static String withoutComments(String source) {
        return LITERAL_OR_COMMENT.matcher(source).replaceAll("$1");
    }

    // ---- compiler

    private static Map<String, byte[]> compile(PlantedBug bug, Map<Path, String> sources) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException("bugs are planted with a compiler, which this Java lacks; use a JDK");
        }
        String path = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        List<JavaFileObject> units = new ArrayList<>();
        sources.forEach((file, text) -> units.add(new Source(file, text)));
        Map<String, ByteArrayOutputStream> written = new LinkedHashMap<>();
        StringWriter errors = new StringWriter();
        JavaFileManager files = new Memory(compiler.getStandardFileManager(null, null, UTF_8), written);
        List<String> options = List.of("-proc:none", "-nowarn", "-Xlint:none", "-implicit:none", "-cp", usable(path));
        if (!compiler.getTask(errors, files, null, options, null, units).call()) {
            throw new IllegalStateException("the bug %s does not compile:%n%s".formatted(bug.name(), errors));
        }
        Map<String, byte[]> classes = new LinkedHashMap<>();
        written.forEach((name, code) -> {
            Check.argument(
                    !SHARED.matcher(name).matches(), "no bug can be planted in %s, which the simulator uses too", name);
            classes.put(name, code.toByteArray());
        });
        return classes;
    }

    /** Without entries that the compiler would warn of. */
    private static String usable(String path) {
        return String.join(
                File.pathSeparator,
                Arrays.stream(path.split(File.pathSeparator))
                        .filter(entry -> !entry.isEmpty() && Files.exists(Path.of(entry)))
                        .toList());
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(Path file, String text) {
            super(file.toUri(), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    /** Takes what is compiled into memory. */
    private static final class Memory extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> written;

        Memory(JavaFileManager files, Map<String, ByteArrayOutputStream> written) {
            super(files);
            this.written = written;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String type, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + type), kind) {
                @Override
                public OutputStream openOutputStream() {
                    ByteArrayOutputStream code = new ByteArrayOutputStream();
                    written.put(type, code);
                    return code;
                }
            };
        }
    }
}
