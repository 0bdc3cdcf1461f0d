module guardian.example/guardian

go 1.27
