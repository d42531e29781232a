package io.daybook.benchmarks.child;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * A wrapper that runs another main class and halts the JVM as soon as standard input reaches end of file. The parent
 * only has to connect a pipe to the child's standard input: when the parent exits, even by {@code kill -9}, the
 * operating system closes the pipe.
 *
 * <p>This class depends only on the JDK, so its class file can be added to the class path of any program.
 */
public final class ExitWithParent {
    // The exit status. It is arbitrary, because the parent is no longer there to read it.
    private static final int PARENT_GONE = 1;

    private ExitWithParent() {}

    /** Runs the main class named by the first argument, and passes it the remaining arguments. */
    public static void main(String[] args) throws Throwable {
        Thread watcher = new Thread(ExitWithParent::haltAtEndOfInput, "parent-watch");
        watcher.setDaemon(true);
        watcher.start();
        try {
            Class.forName(args[0]).getMethod("main", String[].class).invoke(null, (Object)
                    Arrays.copyOfRange(args, 1, args.length));
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        } catch (ClassNotFoundException missing) {
            System.err.println("there is no class " + args[0] + " on the class path");
            System.exit(1);
        }
    }

    private static void haltAtEndOfInput() {
        try {
            InputStream pipe = System.in;
            // Discard all input.
            while (pipe.read() >= 0) {}
        } catch (IOException broken) {
            System.err.println("the pipe from the parent process broke: " + broken.getMessage());
        }
        // Use halt() instead of exit(), because shutdown hooks could wait for other processes that have also exited.
        Runtime.getRuntime().halt(PARENT_GONE);
    }

    /**
     * Copies this class file into {@code directory} and returns the directory, which can then be put on a class path.
     */
    public static Path copyTo(Path directory) throws IOException {
        String name = ExitWithParent.class.getName().replace('.', '/') + ".class";
        try (InputStream classFile = ExitWithParent.class.getResourceAsStream("/" + name)) {
            if (classFile == null) {
                throw new IOException("resource /%s is missing from the class path".formatted(name));
            }
            Path file = directory.resolve(name);
            Files.createDirectories(file.getParent());
            Files.write(file, classFile.readAllBytes());
            return directory;
        }
    }
}
