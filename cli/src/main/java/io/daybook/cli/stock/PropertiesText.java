package io.daybook.cli.stock;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** The text of a Java properties file, read as {@link Properties} does, which tells neither the lines of settings nor what comes twice. */
final class PropertiesText {
    private static final String BLANKS = " \t\f";

    private PropertiesText() {}

    /**
     * One setting.
     *
     * @param value without blanks around it
     * @param line where it begins, from 1
     * @param readable false if an escape in it is malformed; then key and value are as they were written
     */
    record Entry(String key, String value, int line, boolean readable) {}

    /** All settings in their order. */
    static List<Entry> read(String text) {
        List<Entry> entries = new ArrayList<>();
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            int first = i;
            String line = withoutIndent(lines.get(i));
            if (line.isEmpty() || line.equals("\\") || line.charAt(0) == '#' || line.charAt(0) == '!') {
                continue;
            }
            StringBuilder whole = new StringBuilder(line);
            while (goesOn(line)) {
                whole.setLength(whole.length() - 1);
                i++;
                line = i < lines.size() ? withoutIndent(lines.get(i)) : "";
                whole.append(line);
            }
            entries.add(entry(whole.toString(), first + 1));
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

    /** An odd number of backslashes at the end continues a line; an even one is made of escaped ones. */
    private static boolean goesOn(String line) {
        int at = line.length();
        while (at > 0 && line.charAt(at - 1) == '\\') {
            at--;
        }
        return (line.length() - at) % 2 == 1;
    }

    /** The key ends at the first blank, {@code =} or colon that is not escaped; blanks and one such sign separate it from the value. */
    private static Entry entry(String line, int number) {
        int end = 0;
        while (end < line.length() && BLANKS.indexOf(line.charAt(end)) < 0 && !isSign(line, end)) {
            end += line.charAt(end) == '\\' ? 2 : 1;
        }
        end = Math.min(end, line.length());
        int value = afterBlanks(line, end);
        if (isSign(line, value)) {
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

    private static boolean isSign(String line, int at) {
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
