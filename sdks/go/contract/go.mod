module guardian.example/guardian/contract

go 1.27
