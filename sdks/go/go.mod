module guardian.example/guardian

go 1.25
