"""What the callers of a small fleet ask for: ten routes, with uneven shares of the requests."""
import random
from dataclasses import dataclass

from .frameworks import DATASETTE, GRPC, Framework


@dataclass(frozen=True)
class Page:
    # A method and a path, in which `{}` stands for a number.
    pattern: str
    percent: float = 0
    # What its callers expect.
    statuses: tuple[int, ...] = (200,)

    def request(self) -> str:
        return self.pattern.format(random.randint(1, 50))


SHOP_PAGES = (
    Page("GET /", 25),
    Page("GET /products", 20),
    Page("GET /products/{}", 16),
    Page("GET /search?q={}", 11),
    Page("GET /cart", 8),
    Page("GET /account", 6),
    Page("POST /login", 5, (303,)),
    Page("POST /checkout", 4),
    Page("GET /orders/{}", 4),
    Page("GET /terms", 1),
)
DATASETTE_PAGES = (
    Page("GET /shop/products/{}.json", 25),
    Page("GET /shop/products.json?_size=5&id__gt={}", 20),
    Page("GET /shop/reviews/{}.json", 16),
    Page("GET /shop.json?sql=select+{}", 11),
    Page("GET /shop/reviews.json?id={}", 8),
    Page("GET /-/databases.json", 6),
    Page("GET /shop/stores.json?_size=5", 5),
    Page("GET /shop/orders.json?_size=5", 4),
    Page("GET /shop/stores/{}.json", 4),
    Page("GET /-/settings.json", 1),
)
# The applications in other languages than Python have only these.
FEW_PAGES = (Page("GET /products", 60), Page("GET /products/{}", 36), Page("POST /checkout", 4))
GRPC_METHODS = ("Home", "Products", "Product", "Search", "Cart", "Account", "Login", "Checkout", "Order", "Terms")
GRPC_PAGES = tuple(Page(f"POST /shop.Shop/{method}", page.percent)
                   for method, page in zip(GRPC_METHODS, SHOP_PAGES, strict=True))


def pages_of(framework: Framework) -> list[Page]:
    if framework.language != "python":
        return list(FEW_PAGES)
    return list({DATASETTE: DATASETTE_PAGES, GRPC: GRPC_PAGES}.get(framework, SHOP_PAGES))
