package peerbench;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

/** Runs this project's SQL database as three server processes. Each client has a connection from the JDBC driver. */
final class RemoteJdbcBank extends JdbcBank {
    private final PaxosSqlProcesses members;
    private final List<String> classPath;

    /** The given JARs precede those of this build, in the members and in the driver. */
    RemoteJdbcBank(Path folder, List<String> jars) {
        classPath = Stream.concat(
                        jars.stream(),
                        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, 0)))
                .toList();
        members = new PaxosSqlProcesses(folder, String.join(File.pathSeparator, classPath));
    }

    /** Loads the driver with its own class loader, so that it is the same build as the members and starts cold. */
    private Driver driver() throws IOException, ReflectiveOperationException {
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        ClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        return (Driver) loader.loadClass("dev.multipaxos.sql.SqlDriver")
                .getConstructor()
                .newInstance();
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        members.start(founders);
        members.makeFirstLeader();
        String url = "jdbc:multipaxos://" + String.join(",", PaxosSqlProcesses.addresses(founders));
        Driver driver = driver();
        try (Connection connection = driver.connect(url, new Properties())) {
            Teller.openAccounts(connection, accounts, balance);
        }
        for (int client = 0; client < clients; client++) {
            addClient(driver.connect(url, new Properties()), "");
        }
    }

    @Override
    public void beforeStep() throws Exception {
        members.makeFirstLeader();
    }

    @Override
    public List<long[]> balances() throws Exception {
        return members.balances();
    }

    @Override
    public String version() {
        return PaxosSqlMember.VERSION;
    }

    @Override
    public void close() throws Exception {
        try {
            super.close();
        } finally {
            members.stop();
        }
    }
}
