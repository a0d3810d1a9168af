package peerbench;

/** The system under test: {@code node}, {@code host:groups=N} or {@code jraft:groups=N[,election=MILLIS]}. */
record GroupsSystem(String text, String kind, int groups, int electionMillis) {
    private static final String NUMBER = "[1-9]\\d{0,5}";

    static GroupsSystem parse(String text) {
        if (!text.matches("node|host:groups=N|jraft:groups=N(,election=N)?".replace("N", NUMBER))) {
            throw new IllegalArgumentException(
                    text + " is not a valid system. Use node, host:groups=N or jraft:groups=N[,election=MILLIS]");
        }
        String[] parts = text.split("[:,]\\w+=", 0);
        return new GroupsSystem(
                text,
                parts[0],
                parts.length > 1 ? Integer.parseInt(parts[1]) : 1,
                parts.length > 2 ? Integer.parseInt(parts[2]) : 1_000);
    }

    boolean isHost() {
        return kind.equals("host");
    }

    boolean isJRaft() {
        return kind.equals("jraft");
    }

    Groups start(Groups.Place place) {
        if (isJRaft()) {
            return new JRaftGroups(place, groups, electionMillis);
        }
        return isHost() ? new HostGroups(place, groups) : new NodeGroup(place);
    }
}
