module guardian.example/checkout

go 1.27

require guardian.example/guardian v0.6.0

replace guardian.example/guardian => ../
