package io.daybook.cli.stock;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * Parses a Java properties file with the same syntax as {@link Properties}, but also reports line numbers and duplicate
 * keys.
 */
final class PropertiesText {
    private static final String BLANKS = " \t\f";

    private PropertiesText() {}

    /**
     * One property.
     *
     * @param value the value, without surrounding white space
     * @param line the line on which the property begins, starting at 1
     * @param readable false if it contains a malformed escape; key and value are then not unescaped
     */
    record Entry(String key, String value, int line, boolean readable) {}

    /** Returns all properties in the order of the file. */
    static List<Entry> read(String text) {
        List<Entry> entries = new ArrayList<>();
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            int first = i;
            String line = withoutIndent(lines.get(i));
            if (line.isEmpty() || line.equals("\\") || line.charAt(0) == '#' || line.charAt(0) == '!') {
                continue;
            }
            StringBuilder logicalLine = new StringBuilder(line);
            while (isContinued(line)) {
                logicalLine.setLength(logicalLine.length() - 1);
                i++;
                line = i < lines.size() ? withoutIndent(lines.get(i)) : "";
                logicalLine.append(line);
            }
            entries.add(entry(logicalLine.toString(), first + 1));
        }
        return entries;
    }

    private static String withoutIndent(String line) {
        return line.substring(afterBlanks(line, 0));
    }

    private static int afterBlanks(String text, int from) {
        int at = from;
        while (at < text.length() && BLANKS.indexOf(text.charAt(at)) >= 0) {
            at++;
        }
        return at;
    }

    /**
     * Returns whether a line continues on the next one, which is the case if it ends with an odd number of backslashes.
     */
    private static boolean isContinued(String line) {
        int at = line.length();
        while (at > 0 && line.charAt(at - 1) == '\\') {
            at--;
        }
        return (line.length() - at) % 2 == 1;
    }

    /**
     * Parses a logical line. The key ends at the first unescaped blank, {@code =} or colon. Blanks and at most one
     * {@code =} or colon separate it from the value.
     */
    private static Entry entry(String line, int number) {
        int end = 0;
        while (end < line.length() && BLANKS.indexOf(line.charAt(end)) < 0 && !isSeparator(line, end)) {
            end += line.charAt(end) == '\\' ? 2 : 1;
        }
        end = Math.min(end, line.length());
        int value = afterBlanks(line, end);
        if (isSeparator(line, value)) {
            value = afterBlanks(line, value + 1);
        }
        try {
            return new Entry(
                    unescaped(line.substring(0, end)),
                    unescaped(line.substring(value)).strip(),
                    number,
                    true);
        } catch (NumberFormatException malformedEscape) {
            return new Entry(line.substring(0, end), line.substring(value).strip(), number, false);
        }
    }

    private static boolean isSeparator(String line, int at) {
        return at < line.length() && (line.charAt(at) == '=' || line.charAt(at) == ':');
    }

    private static String unescaped(String text) {
        if (text.indexOf('\\') < 0) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c != '\\' || i + 1 == text.length()) {
                plain.append(c);
                continue;
            }
            i++;
            c = text.charAt(i);
            if (c == 'u') {
                if (text.length() - i < 5 || !text.substring(i + 1, i + 5).matches("[0-9A-Fa-f]{4}")) {
                    throw new NumberFormatException("a \\u needs four hexadecimal digits");
                }
                plain.append((char) Integer.parseInt(text.substring(i + 1, i + 5), 16));
                i += 4;
            } else {
                int control = "tnrf".indexOf(c);
                plain.append(control < 0 ? c : "\t\n\r\f".charAt(control));
            }
        }
        return plain.toString();
    }
}
