module guardian.example/checkout

go 1.25

require guardian.example/guardian v0.6.0

replace guardian.example/guardian => ../
