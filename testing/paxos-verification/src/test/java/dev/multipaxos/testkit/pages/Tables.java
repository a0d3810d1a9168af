package dev.multipaxos.testkit.pages;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Reads the tables of a page. */
final class Tables {

    private Tables() {}

    /**
     * Reads the tables between the given heading and the next heading.
     *
     * @param page the page
     * @param heading the text of the heading, without the leading {@code #} characters
     * @return the cells of each row, excluding the header row and the separator line
     */
    static List<List<String>> below(Page page, String heading) {
        List<List<String>> rows = new ArrayList<>();
        boolean isBelow = false;
        boolean wasFound = false;
        int inTable = 0;
        for (Page.Line line : page.prose()) {
            String text = line.text().strip();
            if (text.startsWith("#")) {
                isBelow = text.replaceFirst("^#+ ", "").equals(heading);
                wasFound |= isBelow;
            }
            inTable = text.startsWith("|") ? inTable + 1 : 0;
            if (isBelow && inTable > 2) {
                rows.add(cells(text));
            }
        }
        if (!wasFound) {
            throw new IllegalArgumentException(page.file() + " has no heading '" + heading + "'");
        }
        return rows;
    }

    private static List<String> cells(String row) {
        String[] cells = row.substring(1).split("\\|", -1);
        return Arrays.stream(cells, 0, cells.length - 1).map(String::strip).toList();
    }
}
