package wire

import (
	"context"
	"time"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

// healthService implements grpc.health.v1 for load balancers and supervisors. A
// node is SERVING unless it is stopping or reports a problem (but see
// [NodeStatus.Serving]). The service name in a request is ignored.
type healthService struct {
	healthpb.UnimplementedHealthServer
	server *Server
	status StatusHandler
}

// Check implements grpc.health.v1.Health.
func (h *healthService) Check(ctx context.Context, _ *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	return &healthpb.HealthCheckResponse{Status: h.servingStatus(ctx)}, nil
}

// List implements grpc.health.v1.Health. It lists only the whole node, under
// the empty name.
func (h *healthService) List(ctx context.Context, _ *healthpb.HealthListRequest) (*healthpb.HealthListResponse, error) {
	return &healthpb.HealthListResponse{Statuses: map[string]*healthpb.HealthCheckResponse{"": {Status: h.servingStatus(ctx)}}}, nil
}

// Watch implements grpc.health.v1.Health. It sends the current status and then
// every change, polling once a second.
func (h *healthService) Watch(_ *healthpb.HealthCheckRequest, out healthpb.Health_WatchServer) error {
	ctx := out.Context()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	last := healthpb.HealthCheckResponse_UNKNOWN
	for {
		if s := h.servingStatus(ctx); s != last {
			if err := out.Send(&healthpb.HealthCheckResponse{Status: s}); err != nil {
				return err
			}
			last = s
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}

func (h *healthService) servingStatus(ctx context.Context) healthpb.HealthCheckResponse_ServingStatus {
	if h.server.base.Err() != nil {
		return healthpb.HealthCheckResponse_NOT_SERVING
	}
	if s, err := h.status(ctx); err != nil || s.Health != healthy && !s.Serving {
		return healthpb.HealthCheckResponse_NOT_SERVING
	}
	return healthpb.HealthCheckResponse_SERVING
}

// healthy is NodeStatus.Health of a node without a problem. statnet 0.12 matches it, so it
// must not change.
const healthy = "ok"
