package io.daybook.proxy.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Admission;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.access.Demand;
import io.daybook.proxy.access.Gate;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lets calls in as {@link CallDemands} says, and ends those whose callers may no longer make them. */
public final class GuardedCalls implements ServerInterceptor {
    private final Gate gate;

    public GuardedCalls(Gate gate) {
        this.gate = gate;
    }

    @Override
    public <Q, A> Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String name = call.getMethodDescriptor().getFullMethodName();
        if (!gate.guards() || CallDemands.open(name)) {
            return next.startCall(call, headers);
        }
        ServiceRequestContext context = ServiceRequestContext.current();
        Guarded<Q, A> guarded = new Guarded<>(call, context.eventLoop().withoutContext());
        try {
            Function<Object, List<Demand>> demands = CallDemands.of(name);
            if (demands == null) {
                throw new StreamException.Denied(Outcome.NOT_APPLIED, "nobody may call %s here".formatted(name));
            }
            Admission admission = Callers.admit(gate, context, guarded::end);
            return guarded.begin(admission, demands, next.startCall(guarded, headers));
        } catch (StreamException refused) {
            guarded.refuse(refused);
            return new Listener<>() {};
        }
    }

    /** A call that may be ended from outside: what its service sends then goes nowhere. Belongs to the thread of its connection. */
    private static final class Guarded<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final EventLoop loop;
        private @Nullable Heard heard;
        private boolean over;

        Guarded(ServerCall<Q, A> call, EventLoop loop) {
            super(call);
            this.loop = loop;
        }

        Listener<Q> begin(Admission admission, Function<Object, List<Demand>> demands, Listener<Q> service) {
            Heard made = new Heard(admission, demands, service);
            heard = made;
            return made;
        }

        void end(StreamException why) {
            loop.execute(() -> {
                if (!over) {
                    refuse(why);
                    if (heard != null) {
                        heard.onCancel();
                    }
                }
            });
        }

        void refuse(StreamException why) {
            over = true;
            StatusRuntimeException failure = Failures.of(why);
            super.close(failure.getStatus(), Objects.requireNonNullElseGet(failure.getTrailers(), Metadata::new));
        }

        private void unlessOver(Runnable step) {
            if (!loop.inEventLoop()) {
                loop.execute(() -> unlessOver(step));
            } else if (!over) {
                step.run();
            }
        }

        @Override
        public void sendHeaders(Metadata headers) {
            unlessOver(() -> super.sendHeaders(headers));
        }

        @Override
        public void sendMessage(A message) {
            unlessOver(() -> super.sendMessage(message));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            unlessOver(() -> {
                over = true;
                super.close(status, trailers);
            });
        }

        /** What comes from the caller, once it is permitted. */
        private final class Heard extends SimpleForwardingServerCallListener<Q> {
            private final Admission admission;
            private final Function<Object, List<Demand>> demands;
            private boolean first = true;
            private boolean ended;

            Heard(Admission admission, Function<Object, List<Demand>> demands, Listener<Q> service) {
                super(service);
                this.admission = admission;
                this.demands = demands;
            }

            @Override
            public void onMessage(Q message) {
                if (over) {
                    return;
                }
                try {
                    List<Demand> all = demands.apply(message);
                    boolean sameStream = !first
                            && all.stream().allMatch(each -> each.stream().isEmpty());
                    if (!sameStream) {
                        admission.demand(all);
                    }
                    first = false;
                } catch (StreamException refused) {
                    refuse(refused);
                    onCancel();
                    return;
                }
                super.onMessage(message);
            }

            @Override
            public void onHalfClose() {
                if (!over) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                if (!ended) {
                    ended = true;
                    admission.close();
                    super.onCancel();
                }
            }

            @Override
            public void onComplete() {
                if (!ended) {
                    ended = true;
                    admission.close();
                    super.onComplete();
                }
            }
        }
    }
}
