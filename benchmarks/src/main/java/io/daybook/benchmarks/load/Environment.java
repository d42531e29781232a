package io.daybook.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Describes the machine and the JVM on which a benchmark ran. */
public final class Environment {
    private static final String UNKNOWN = "unknown";
    // Linux writes "kB" for units of 1024 bytes.
    private static final Pattern KIBIBYTES = Pattern.compile("(\\d+) kB");

    private Environment() {}

    /**
     * Returns human-readable facts about the environment, by label.
     *
     * @param data the servers' data directory, or null if the servers were not started by this process
     */
    public static Map<String, String> of(@Nullable Path data) {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("Java", "%s (%s)".formatted(System.getProperty("java.version"), System.getProperty("java.vm.name")));
        facts.put("cores", Integer.toString(Runtime.getRuntime().availableProcessors()));
        facts.put("processor", procValue(Path.of("/proc/cpuinfo"), "model name"));
        facts.put("memory", memory());
        facts.put(
                "system",
                "%s %s, %s"
                        .formatted(
                                System.getProperty("os.name"),
                                System.getProperty("os.version"),
                                System.getProperty("os.arch")));
        facts.put("disk", data == null ? UNKNOWN + ": the servers are external" : disk(data));
        return facts;
    }

    private static String memory() {
        Matcher total = KIBIBYTES.matcher(procValue(Path.of("/proc/meminfo"), "MemTotal"));
        return total.matches()
                ? String.format(Locale.ROOT, "%.1f GiB", Double.parseDouble(total.group(1)) / (1 << 20))
                : UNKNOWN;
    }

    private static String disk(Path directory) {
        try {
            FileStore store = Files.getFileStore(directory);
            if (store.type().equals("tmpfs")) {
                return "tmpfs (memory, not a disk)";
            }
            Path device = Path.of(store.name()).getFileName();
            return "%s on %s%s"
                    .formatted(store.type(), store.name(), device == null ? "" : describeRotation(device.toString()));
        } catch (IOException unreadable) {
            return UNKNOWN;
        }
    }

    /** Describes whether the kernel reports the device, or the disk that contains this partition, as rotational. */
    private static String describeRotation(String device) {
        for (String path :
                new String[] {"/sys/class/block/%s/queue/rotational", "/sys/class/block/%s/../queue/rotational"}) {
            try {
                String flag = Files.readString(Path.of(path.formatted(device)), StandardCharsets.US_ASCII)
                        .strip();
                return flag.equals("0") ? ", reported as not rotating" : ", reported as rotating";
            } catch (IOException notThere) {
                // A partition has no queue directory, and only Linux has /sys.
                continue;
            }
        }
        return "";
    }

    private static String procValue(Path file, String key) {
        try {
            for (String line : Files.readString(file, StandardCharsets.UTF_8).split("\n", -1)) {
                if (line.startsWith(key)) {
                    return line.substring(line.indexOf(':') + 1).strip();
                }
            }
        } catch (IOException notLinux) {
            return UNKNOWN;
        }
        return UNKNOWN;
    }
}
