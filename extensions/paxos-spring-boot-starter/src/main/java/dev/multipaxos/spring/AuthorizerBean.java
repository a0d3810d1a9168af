package dev.multipaxos.spring;

import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.util.OneLineLog;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.function.SingletonSupplier;

/** Gives the application's {@link Authorizer} bean to the transport that the settings create. */
final class AuthorizerBean {
    private static final String SEVERAL = "the application has several Authorizer beans: mark one with @Primary";

    private AuthorizerBean() {}

    static PaxosSettings addTo(PaxosSettings settings, ObjectProvider<Authorizer> beans) {
        Supplier<Authorizer> bean = SingletonSupplier.of(() -> beans.getIfUnique(AuthorizerBean::ambiguous));
        try {
            return beans.stream().findAny().isEmpty() ? settings : settings.withAuthorizer(bean.get());
        } catch (BeanCreationException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)) {
                throw e;
            }
            return settings.withAuthorizer(new Deferred(bean));
        }
    }

    /**
     * Stands in for ambiguous beans. Choosing none would permit everything, and failing at startup would stop an
     * application whose customizer replaces the transport and combines the beans itself.
     */
    private static Authorizer ambiguous() {
        OneLineLog.of(AuthorizerBean.class).warn("{}. Until then, the member refuses its clients", SEVERAL);
        return (client, action) -> {
            throw new IllegalStateException(SEVERAL);
        };
    }

    /** Looks the bean up at the first request, because the bean depends on the member that is being created. */
    private record Deferred(Supplier<Authorizer> bean) implements Authorizer {
        @Override
        public boolean permits(String client, Action action) {
            return bean.get().permits(client, action);
        }

        @Override
        public boolean permits(String client, Action action, String group) {
            return bean.get().permits(client, action, group);
        }
    }
}
