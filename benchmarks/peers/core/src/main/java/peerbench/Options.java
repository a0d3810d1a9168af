package peerbench;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A command line of {@code --key=value} settings and the names of systems. An invalid setting causes an {@link
 * IllegalArgumentException} whose message names it.
 */
class Options {
    final List<String> systems = new ArrayList<>();
    private final Map<String, String> values = new HashMap<>();

    /** Accepts any setting. A setting without a value is {@code true}. */
    Options(List<String> words) {
        for (String word : words) {
            if (word.startsWith("--")) {
                String[] setting = word.substring(2).split("=", 2);
                values.put(setting[0], setting.length == 2 ? setting[1].strip() : "true");
            } else {
                systems.add(word);
            }
        }
    }

    /** Accepts only the settings that have a default. Only those that default to {@code false} may omit the value. */
    Options(List<String> words, Map<String, String> defaults) {
        this(words);
        for (String word : words) {
            if (word.startsWith("--")) {
                String byDefault = defaults.get(word.substring(2).split("=", 2)[0]);
                require(
                        byDefault != null && (word.contains("=") || byDefault.equals("false")),
                        word + " is not a valid setting. The settings and their defaults are: "
                                + new TreeMap<>(defaults));
            }
        }
        defaults.forEach(values::putIfAbsent);
    }

    static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    boolean has(String key) {
        return values.containsKey(key);
    }

    String text(String key) {
        return values.get(key);
    }

    String text(String key, String otherwise) {
        return values.getOrDefault(key, otherwise);
    }

    double number(String key, double otherwise) {
        return has(key) ? Double.parseDouble(text(key)) : otherwise;
    }

    boolean flag(String key) {
        String text = text(key, "false");
        check(text.matches("true|false"), key, "true or false", text);
        return text.equals("true");
    }

    double seconds(String key) {
        check(text(key).matches("\\d{1,4}(\\.\\d+)?"), key, "seconds, such as 0.5 or 15", text(key));
        return Double.parseDouble(text(key));
    }

    int count(String key, int most) {
        return count(key, text(key), most);
    }

    List<Integer> counts(String key, int most) {
        return Stream.of(text(key).split(","))
                .map(text -> count(key, text.strip(), most))
                .toList();
    }

    private static int count(String key, String text, int most) {
        int count = text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        check(count >= 1 && count <= most, key, "1 to " + most, text);
        return count;
    }

    private static void check(boolean isValid, String key, String expected, String text) {
        require(isValid, "--" + key + " takes " + expected + ", not '" + text + "'");
    }
}
