package dev.multipaxos.codecs;

import java.util.IllformedLocaleException;
import java.util.Locale;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.std.FromStringDeserializer;

/**
 * Reads the text of {@link Locale#toString}, such as {@code sr_RS_#Latn}, with the same results as Jackson 2. Jackson 3
 * would lose the script and the extensions.
 */
final class LocaleDeserializer extends FromStringDeserializer<Locale> {
    LocaleDeserializer() {
        super(Locale.class);
    }

    @Override
    protected Locale _deserialize(String text, DeserializationContext context) {
        String[] parts = text.split("[-_]", 3);
        if (parts.length < 3) {
            return Locale.of(parts[0], parts.length == 2 ? parts[1] : "");
        }
        int marker = text.indexOf("_#", parts[0].length() + 1);
        if (marker < 0) {
            return Locale.of(parts[0], parts[1], parts[2]);
        }
        int variantStart = text.length() - parts[2].length();
        String variant = marker < variantStart ? "" : text.substring(variantStart, marker);
        try {
            Locale.Builder locale = new Locale.Builder()
                    .setLanguage(parts[0])
                    .setRegion(parts[1])
                    .setVariant(variant);
            return withScriptAndExtension(locale, text.substring(marker + 2)).build();
        } catch (IllformedLocaleException e) {
            return Locale.of(parts[0], parts[1], variant);
        }
    }

    /** Adds a suffix such as {@code Latn}, {@code u-nu-thai} or {@code Latn_u-nu-thai}. */
    private static Locale.Builder withScriptAndExtension(Locale.Builder locale, String suffix) {
        int underscore = suffix.indexOf('_');
        if (underscore >= 0) {
            String extension = suffix.substring(underscore + 1);
            locale.setScript(suffix.substring(0, underscore));
            return extension.isEmpty()
                    ? locale
                    : locale.setExtension(extension.charAt(0), extension.substring(Math.min(2, extension.length())));
        }
        int hyphen = suffix.indexOf('-');
        return hyphen < 0
                ? locale.setScript(suffix)
                : locale.setExtension(suffix.charAt(0), suffix.substring(hyphen + 1));
    }

    @Override
    public Locale getEmptyValue(DeserializationContext context) {
        return Locale.ROOT;
    }

    @Override
    protected Locale _deserializeFromEmptyStringDefault(DeserializationContext context) {
        return Locale.ROOT;
    }
}
