package dev.multipaxos.transport.netty;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Where the keys and certificates of a node or client are. */
interface TlsFiles {

    /** {@return the files} */
    List<Path> paths();

    /** {@return the file with the own certificate and its intermediates} */
    Path certificateFile();

    /** {@return the file with the trusted authorities} */
    Path authorityFile();

    /**
     * Makes sense of what is in them.
     *
     * @param contents one for each of the paths
     * @return the key and the certificates, which fit together
     * @throws IOException if they make no sense, or not yet; the message names the file, and says what to do
     */
    Credentials read(List<byte[]> contents) throws IOException;
}
