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
 * A class loader that contains Daybook with one {@link PlantedBug}. It recompiles the classes that the bug changes, and
 * loads a second copy of all classes that might refer to them.
 *
 * <p>{@code io.daybook.base} and this package are shared with the parent loader, so that the program and the simulator
 * can call each other. The buffer pool is shared as well, because a second pool would never free its memory.
 *
 * <p>Requires the source tree and a JDK.
 */
public final class PlantedProgram extends ClassLoader {
    private static final Pattern SHARED =
            Pattern.compile("io\\.daybook\\.(base\\..*|sim\\.[^.]+|ledger\\.transport\\.Buffers)");

    private static final Pattern TOKEN = Pattern.compile("\\w+|\\S");

    /** Matches a string or character literal as group 1, or a comment. */
    private static final Pattern LITERAL_OR_COMMENT =
            Pattern.compile("(\"(?:\\\\.|[^\"\\\\\\n]++)*+\"|'\\\\?.')|//.*|(?s:/\\*.*?\\*/)");

    /** Caches the compiled classes of each bug, because several tests in one JVM plant the same bug. */
    private static final Map<PlantedBug, Map<String, byte[]>> COMPILED = new ConcurrentHashMap<>();

    /** The source files of each tree, by file name. */
    private static final Map<Path, Map<String, List<Path>>> SOURCES = new ConcurrentHashMap<>();

    /** Package prefixes, from the bottom up. No layer refers to a later one. */
    private static final List<String> LAYERS =
            List.of("io.daybook.ledger.", "io.daybook.bookie.", "io.daybook.stream.", "io.daybook.namespace.");

    // Reused because it indexes every jar of the class path. Guarded by the class's monitor.
    private static @Nullable JavaFileManager classPath;

    private final Map<String, byte[]> changed;
    // The layers below the bug, whose loaded and JIT-compiled classes are shared with the parent loader.
    private final List<String> unaffectedLayers;

    private PlantedProgram(Map<String, byte[]> changed) {
        super(PlantedProgram.class.getClassLoader());
        this.changed = changed;
        this.unaffectedLayers = LAYERS.stream()
                .takeWhile(layer -> changed.keySet().stream().noneMatch(type -> type.startsWith(layer)))
                .toList();
    }

    /** Returns the program with {@code bug}. Fails if the source no longer has the lines that the bug changes. */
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
            // Some bugs also change a test class, such as the model of the state search. The program has no tests.
            if (isOnClassPath(file)) {
                sources.put(file, changed(bug, change, sources.containsKey(file) ? sources.get(file) : read(file)));
            }
        }
        return compile(bug, sources);
    }

    private static boolean isOnClassPath(Path source) {
        String resource = source.toString().replaceFirst(".*/src/\\w+/java/(.*)\\.java$", "$1.class");
        return PlantedProgram.class.getClassLoader().getResource(resource) != null;
    }

    /**
     * Runs {@code test} in the program with the bug {@code name}, or in the unchanged program if the name is empty. The
     * class must have a constructor without arguments.
     */
    public static void play(String name, Class<? extends Runnable> test) {
        if (name.isEmpty()) {
            create(test.getName(), Runnable.class, PlantedProgram.class.getClassLoader())
                    .run();
        } else {
            with(PlantedBug.named(name)).create(test, Runnable.class).run();
        }
    }

    /**
     * Instantiates this loader's copy of {@code type}, and returns it as {@code sharedType}, which both loaders must
     * share.
     */
    public <T> T create(Class<? extends T> type, Class<T> sharedType) {
        return create(type.getName(), sharedType, this);
    }

    private static <T> T create(String type, Class<T> sharedType, ClassLoader loader) {
        try {
            var constructor = Class.forName(type, true, loader).getDeclaredConstructor();
            constructor.setAccessible(true);
            return sharedType.cast(constructor.newInstance());
        } catch (ReflectiveOperationException unsuitable) {
            throw new IllegalArgumentException(type + " cannot be instantiated without arguments", unsuitable);
        }
    }

    /** Returns whether the source tree and a compiler are available. */
    static boolean isSupported() {
        return sourceTree() != null && ToolProvider.getSystemJavaCompiler() != null;
    }

    // ---- classes

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.daybook.")
                || SHARED.matcher(name).matches()
                || unaffectedLayers.stream().anyMatch(name::startsWith)) {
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
        try (InputStream original = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (original == null) {
                throw new ClassNotFoundException(name);
            }
            return original.readAllBytes();
        } catch (IOException unreadable) {
            throw new ClassNotFoundException(name, unreadable);
        }
    }

    // ---- sources

    private static @Nullable Path sourceTree() {
        // The ./daybook script sets this property. In a Maven build it is unset, and the source tree is a parent of the
        // working directory.
        String home = System.getProperty("daybook.home");
        Path directory = Path.of(home == null ? "" : home).toAbsolutePath();
        while (directory != null && !Files.isDirectory(directory.resolve("ledger-core/src/main/java"))) {
            directory = home == null ? directory.getParent() : null;
        }
        return directory;
    }

    private static Map<String, List<Path>> listSources(Path tree) {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> modules = Files.walk(tree, 2)) {
            for (Path source : modules.map(module -> module.resolve("src"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(source)) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
                }
            }
        } catch (IOException unreadable) {
            throw new IllegalStateException("cannot search " + tree, unreadable);
        }
        return found.stream().collect(Collectors.groupingBy(file -> String.valueOf(file.getFileName())));
    }

    private static Path find(Path tree, String type) {
        List<Path> found =
                SOURCES.computeIfAbsent(tree, PlantedProgram::listSources).getOrDefault(type + ".java", List.of());
        if (found.size() != 1) {
            throw new IllegalStateException("a planted bug refers to the class %s, but %d source files have that name"
                    .formatted(type, found.size()));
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

    private static synchronized Map<String, byte[]> compile(PlantedBug bug, Map<Path, String> sources) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException(
                    "planting a bug needs a compiler, which this Java runtime lacks; use a JDK");
        }
        if (classPath == null) {
            String path = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
            classPath = compiler.getStandardFileManager(null, null, UTF_8);
            classPath.handleOption("-cp", List.of(existingEntries(path)).iterator());
        }
        List<JavaFileObject> units = new ArrayList<>();
        sources.forEach((file, text) -> units.add(new Source(file, text)));
        Map<String, ByteArrayOutputStream> written = new LinkedHashMap<>();
        StringWriter errors = new StringWriter();
        JavaFileManager files = new MemoryFileManager(classPath, written);
        List<String> options = List.of("-proc:none", "-nowarn", "-Xlint:none", "-implicit:none");
        if (!compiler.getTask(errors, files, null, options, null, units).call()) {
            throw new IllegalStateException("the bug %s does not compile:%n%s".formatted(bug.name(), errors));
        }
        Map<String, byte[]> classes = new LinkedHashMap<>();
        written.forEach((name, code) -> {
            Check.argument(
                    !SHARED.matcher(name).matches(),
                    "cannot plant a bug in %s, because the simulator shares that class",
                    name);
            classes.put(name, code.toByteArray());
        });
        return classes;
    }

    /** Removes the class path entries that do not exist, because the compiler would warn about them. */
    private static String existingEntries(String path) {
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

    /** Collects the compiler's output in memory. */
    private static final class MemoryFileManager extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> written;

        MemoryFileManager(JavaFileManager files, Map<String, ByteArrayOutputStream> written) {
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
