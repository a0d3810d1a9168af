package peerbench;

import java.util.Map;

/** The system under test. {@code jars} is a directory with another build of the library, or empty. */
record GroupsSystem(String text, String kind, int groups, int electionMillis, String jars) {
    private static final String FORMS = "host:groups=N(,jars=[^,@]+)?|jraft:groups=N(,election=N)?";

    static GroupsSystem parse(String text) {
        Options.require(
                text.matches(FORMS.replace("N", "[1-9]\\d{0,5}")),
                text + " is not a valid system. Use host:groups=N[,jars=DIRECTORY] or"
                        + " jraft:groups=N[,election=MILLIS]");
        Variant variant = Variant.parse(text);
        Map<String, String> options = Env.parseOptions(variant.options());
        return new GroupsSystem(
                text,
                variant.peer(),
                Integer.parseInt(options.get("groups")),
                Integer.parseInt(options.getOrDefault("election", "1000")),
                options.getOrDefault("jars", ""));
    }

    boolean isJRaft() {
        return kind.equals("jraft");
    }

    Groups start(Groups.Place place) {
        return isJRaft() ? new JRaftGroups(place, groups, electionMillis) : new HostGroups(place, groups);
    }
}
