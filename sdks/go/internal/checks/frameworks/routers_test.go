package frameworks_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/go-chi/chi/v5"
	"github.com/go-chi/chi/v5/middleware"

	"guardian.example/guardian/flags"
)

func get(handler http.Handler, targets ...string) {
	for _, target := range targets {
		handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, target, nil))
	}
}

func TestChi(t *testing.T) {
	keepPattern := func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer func() { r.Pattern = chi.RouteContext(r.Context()).RoutePattern() }()
			next.ServeHTTP(w, r)
		})
	}
	refuse := func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("refuse") {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			next.ServeHTTP(w, r)
		})
	}

	for name, inner := range map[string]chi.Middlewares{"alone": nil, "before a copy": {keepPattern, middleware.RequestID}} {
		t.Run(name, func(t *testing.T) {
			g, node := open(t)
			provider, router := flags.NewProvider(g), chi.NewRouter()
			router.Use(g.Middleware)
			router.Use(inner...)
			router.Route("/shops/{shop}", func(shop chi.Router) {
				shop.Use(refuse)
				shop.Get("/orders/{id}", func(_ http.ResponseWriter, r *http.Request) {
					provider.BooleanEvaluation(r.Context(), "cart", false, nil)
				})
			})

			get(router, "/shops/a/orders/1", "/shops/b/orders/2", "/shops/a/orders/1?refuse", "/shops/a/missing", "/missing")
			node.hears(t, map[string]past{
				"GET /shops/{shop}/orders/{id}":           {Successes: 2, ClientErrors: 1},
				"GET /shops/{shop}/orders/{id}\ncart\non": {Successes: 2},
				"GET /shops/{shop}/*":                     {},
				"*":                                       {Successes: 2, ClientErrors: 1},
			})
		})
	}
}

func TestGin(t *testing.T) {
	g, node := open(t)
	gin.SetMode(gin.ReleaseMode)
	provider, engine := flags.NewProvider(g), gin.New()
	engine.Use(func(c *gin.Context) { c.Request.Pattern = c.FullPath() })
	engine.Use(gin.RecoveryWithWriter(nil))
	engine.Group("/shops/:shop").GET("/orders/:id", func(c *gin.Context) {
		if c.Param("id") == "2" && provider.BooleanEvaluation(c.Request.Context(), "cart", false, nil).Value {
			panic("boom")
		}
	})

	get(g.Middleware(engine), "/shops/a/orders/1", "/shops/b/orders/2", "/missing")
	node.hears(t, map[string]past{
		"GET /shops/:shop/orders/:id":           {Successes: 1, Failures: 1},
		"GET /shops/:shop/orders/:id\ncart\non": {Successes: 1, Failures: 1}, // with the past of its route
		"*":                                     {Successes: 1, Failures: 1},
	})
}
