package wire

import (
	"context"
	"time"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

// healthService answers grpc.health.v1 for load balancers and supervisors: a
// node serves while its own status says "ok" and it is not stopping. Which part
// of it is asked for does not matter; there is one answer for all.
type healthService struct {
	healthpb.UnimplementedHealthServer
	server *Server
	status StatusHandler
}

// Check implements grpc.health.v1.Health.
func (h *healthService) Check(ctx context.Context, _ *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	return &healthpb.HealthCheckResponse{Status: h.now(ctx)}, nil
}

// List implements grpc.health.v1.Health: the node as a whole, under the empty
// name.
func (h *healthService) List(ctx context.Context, _ *healthpb.HealthListRequest) (*healthpb.HealthListResponse, error) {
	return &healthpb.HealthListResponse{Statuses: map[string]*healthpb.HealthCheckResponse{"": {Status: h.now(ctx)}}}, nil
}

// Watch implements grpc.health.v1.Health: the status now and at every change,
// looked at once a second.
func (h *healthService) Watch(_ *healthpb.HealthCheckRequest, out healthpb.Health_WatchServer) error {
	ctx := out.Context()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	last := healthpb.HealthCheckResponse_UNKNOWN
	for {
		if s := h.now(ctx); s != last {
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

func (h *healthService) now(ctx context.Context) healthpb.HealthCheckResponse_ServingStatus {
	if h.server.base.Err() != nil {
		return healthpb.HealthCheckResponse_NOT_SERVING
	}
	if s, err := h.status(ctx); err != nil || s.Health != healthy && !s.Serving {
		return healthpb.HealthCheckResponse_NOT_SERVING
	}
	return healthpb.HealthCheckResponse_SERVING
}

// healthy is NodeStatus.Health of a node without a problem. Released builds match it, so it
// must not change.
const healthy = "ok"
