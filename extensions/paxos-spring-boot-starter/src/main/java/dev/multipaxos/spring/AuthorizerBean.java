package dev.multipaxos.spring;

import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.spi.Authorizer;
import org.springframework.beans.factory.ObjectProvider;

/** Gives the application's {@link Authorizer} bean to the transport that the settings create. */
final class AuthorizerBean {
    /**
     * Stands in for ambiguous beans. Choosing none would permit everything, and failing at startup would stop an
     * application whose customizer replaces the transport and combines the beans itself.
     */
    private static final Authorizer AMBIGUOUS = (client, action) -> {
        throw new IllegalStateException("the application has several Authorizer beans: mark one with @Primary");
    };

    private AuthorizerBean() {}

    static PaxosSettings addTo(PaxosSettings settings, ObjectProvider<Authorizer> beans) {
        return beans.stream().findAny().isEmpty()
                ? settings
                : settings.withAuthorizer(beans.getIfUnique(() -> AMBIGUOUS));
    }
}
