package dev.multipaxos.testkit.pages;

import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the default of a setting by calling the setting's getter. If the setting has no getter, the default is read
 * from the source code.
 */
final class Defaults {

    /** Marks a setting that has no default value. */
    static final Object UNSET = "unset";

    private static final Pattern DURATION = Pattern.compile("Duration\\.(of\\w+)\\((\\d+)\\)");
    private static final Pattern NUMBER = Pattern.compile("([\\d_]+)L?(?: << (\\d+))?");
    private static final Pattern LIMIT = Pattern.compile("Limits\\.defaults\\(\\)\\.(\\w+)\\(\\)");

    private Defaults() {}

    /** {@return the default value of one component of a Java record that holds settings} */
    static Object ofRecord(Class<?> type, String component) throws ReflectiveOperationException, IOException {
        if (component.equals("memoryBytes")) { // The getter's result depends on the heap size.
            return value(found(Limits.class, "long MEMORY_BYTES_DEFAULT = (.+?);"));
        }
        Object defaults = type == Membership.class
                ? Membership.of(List.of())
                : type.getMethod("defaults").invoke(null);
        Object value = type.getMethod(component).invoke(defaults);
        boolean isUnset = value.equals(Duration.ZERO)
                || (type == Membership.class && (value.equals(0) || value.equals(Set.of())));
        return isUnset ? UNSET : value;
    }

    /** {@return the initial value of a field of a builder, or of the options that a node's builder holds} */
    static Object ofBuilder(Class<?> builder, String field) throws ReflectiveOperationException, IOException {
        String declaration = " ([^;=\\n]* " + field + "(?: = [^;]+)?);";
        String declared = builder == PaxosNode.Builder.class && !field.equals("listeners")
                ? found("MemberOptions", "public" + declaration)
                : found(builder, "class Builder.*?private" + declaration);
        int equals = declared.indexOf(" = ");
        if (equals >= 0 && !declared.endsWith("\"\"")) {
            return value(declared.substring(equals + 3));
        }
        return declared.startsWith("int ") ? 0 : declared.startsWith("boolean ") ? false : UNSET;
    }

    /** {@return the default values of a {@code FileStorage} setting} */
    static List<Object> ofStorage(String setting) throws ReflectiveOperationException, IOException {
        return switch (setting) {
            case "withSegmentBytes" -> List.of(FileStorage.SEGMENT_BYTES_DEFAULT);
            case "withScrub" ->
                List.of(
                        value(found("Scrubber", "DAILY = new Schedule\\((.+?), .+?\\);")),
                        value(found("Scrubber", "DAILY = new Schedule\\(.+?, (.+?)\\);")));
            case "withSpaceWatermarks" ->
                List.of(found("Options", "DEFAULT =\\s+new Options\\(\\w+\\.\\w+, (0, 0), ")
                        .replace("0, 0", "depends on the volume"));
            case "withEncryptionRequired" -> List.of(found("Options", "DAILY, null, (\\w+), "));
            case "withEncryptedStores" -> List.of(found("Options", "DAILY, null, \\w+, (\\w+), "));
            case "withClearStores" -> List.of(found("Options", "DAILY, null, \\w+, \\w+, (\\w+)\\)"));
            default -> throw new IllegalArgumentException("unknown setting FileStorage." + setting);
        };
    }

    /** {@return the default values of a {@code Tls} setting} */
    static List<Object> ofTls(String setting) throws IOException {
        if (setting.equals("withMembers") || setting.equals("withClients")) {
            String names = found("Tls", " accepted = AcceptedNames\\.(.+?);");
            return List.of(names.equals("NONE") ? UNSET : names);
        }
        String field = setting.substring(4, 5).toLowerCase(Locale.ROOT) + setting.substring(5);
        return List.of(found("Tls", " " + field + " = (\\w+);"));
    }

    private static String found(Class<?> type, String pattern) throws IOException {
        return found(type.getName().replaceFirst(".*\\.", "").replaceFirst("\\$.*", ""), pattern);
    }

    private static String found(String type, String pattern) throws IOException {
        for (Path source : Page.files("/" + type + ".java")) {
            Matcher matcher = Pattern.compile(pattern, Pattern.DOTALL).matcher(Files.readString(source));
            if (Page.isMainSource(source) && matcher.find()) {
                return matcher.group(1);
            }
        }
        throw new IllegalArgumentException("no source of " + type + " has " + pattern);
    }

    /** {@return the value of a simple expression, or the source text of any other expression} */
    private static Object value(String code) throws ReflectiveOperationException {
        Matcher duration = DURATION.matcher(code);
        Matcher number = NUMBER.matcher(code);
        Matcher limit = LIMIT.matcher(code);
        if (duration.matches()) {
            return Duration.class
                    .getMethod(duration.group(1), long.class)
                    .invoke(null, Long.parseLong(duration.group(2)));
        } else if (number.matches()) {
            long base = Long.parseLong(number.group(1).replace("_", ""));
            return number.group(2) == null ? base : base << Integer.parseInt(number.group(2));
        } else if (limit.matches()) {
            return Limits.class.getMethod(limit.group(1)).invoke(Limits.defaults());
        } else if (code.matches("[\\d_]+( \\* [\\d_]+)+")) {
            long product = 1;
            for (String factor : code.split(" \\* ", -1)) {
                product *= Long.parseLong(factor.replace("_", ""));
            }
            return product;
        }
        return code.equals("List.of()") || code.equals("new LinkedHashSet<>()") ? UNSET : code;
    }

    /** {@return the value in the format that the page uses} */
    static String text(Object value, String unit) {
        if (value instanceof Duration time) {
            return text(time);
        } else if (value instanceof Number number) {
            return unit.startsWith("bytes") ? size(number.longValue()) : count(number.longValue());
        }
        String text = value.toString();
        return text.endsWith(".defaults()") ? "`" + text + "`" : text.equals("new NodeListener() {}") ? "none" : text;
    }

    private static String text(Duration time) {
        if (time.equals(Duration.ofDays(1))) {
            return "1 day";
        }
        return time.toMillisPart() == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
    }

    private static String size(long bytes) {
        int power = Math.min(30, Long.numberOfTrailingZeros(bytes) / 10 * 10);
        return count(bytes >> power)
                + switch (power) {
                    case 10 -> " KiB";
                    case 20 -> " MiB";
                    case 30 -> " GiB";
                    default -> " bytes";
                };
    }

    private static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
