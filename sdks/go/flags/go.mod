module guardian.example/guardian/flags

go 1.27

require (
	github.com/open-feature/go-sdk v1.21.0
	guardian.example/guardian v0.6.0
)

require go.uber.org/mock v0.6.0 // indirect

replace guardian.example/guardian => ../
